package io.assent.participant.internal.xa.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.participant.internal.jdbc.sql.InterceptedConnection;
import io.assent.participant.internal.jdbc.sql.JdbcProxies;
import io.assent.participant.internal.resource.ResourceBranch;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the generated part of the SDK's connections against every method of {@link Connection}. */
class ConnectionForwardingTest {

    private record Received(Method method, List<@Nullable Object> arguments) {}

    private final List<Received> received = new ArrayList<>();

    private final Connection driver = JdbcProxies.of(Connection.class, "driver", (proxy, method, args) -> {
        received.add(new Received(method, args == null ? List.of() : Arrays.asList(args)));
        Class<?> type = method.getReturnType();
        return Statement.class.isAssignableFrom(type)
                ? JdbcProxies.of(type, "statement", (statement, called, arguments) -> null)
                : sample(type, 0);
    });

    private final Connection routed = RoutedConnection.of(driver, "guard", sql -> {});

    private final UnitSession session = new UnitSession(
            () -> JdbcProxies.of(ResourceBranch.class, "branch", (proxy, method, args) -> driver),
            DatabaseTraits.standard(""));

    static Stream<Method> methods() {
        return Stream.of(Connection.class.getMethods());
    }

    static Stream<Method> statementFactories() {
        return methods().filter(method -> Statement.class.isAssignableFrom(method.getReturnType()));
    }

    private static @Nullable Object sample(Class<?> type, int position) {
        if (type == int.class) {
            return position;
        }
        if (type == boolean.class) {
            return true;
        }
        if (type.isArray()) {
            return Array.newInstance(type.getComponentType(), 0);
        }
        return type == String.class ? "text " + position : null;
    }

    private static @Nullable Object[] argumentsOf(Method method) {
        return IntStream.range(0, method.getParameterCount())
                .mapToObj(position -> sample(method.getParameterTypes()[position], position))
                .toArray();
    }

    @ParameterizedTest
    @MethodSource("methods")
    void everyMethodReachesTheTargetWithItsArguments(Method method) throws Exception {
        Object[] arguments = argumentsOf(method);

        method.invoke(routed, arguments);

        assertThat(received).containsExactly(new Received(method, Arrays.asList(arguments)));
    }

    @ParameterizedTest
    @MethodSource("statementFactories")
    void everyKindOfStatementIsIntercepted(Method method) throws Exception {
        Connection handle = session.open(null);

        Statement statement = (Statement) method.invoke(handle, argumentsOf(method));

        assertThat(statement).isInstanceOf(method.getReturnType());
        assertThat(statement.getConnection()).isSameAs(handle);
    }

    @Test
    void everyMethodCanBeInvokedThroughTheConnectionsOwnClass() throws Exception {
        for (Connection connection : List.of(routed, session.open(null))) {
            for (Method method : Connection.class.getMethods()) {
                Class<?> owner = connection
                        .getClass()
                        .getMethod(method.getName(), method.getParameterTypes())
                        .getDeclaringClass();

                assertThat(owner).isIn(connection.getClass(), InterceptedConnection.class);
                assertThat(Modifier.isPublic(owner.getModifiers())).isTrue();
            }
        }
    }

    @Test
    void connectionsOwnClassDeclaresTheInterface() throws SQLException {
        assertThat(routed.getClass().getInterfaces()).containsExactly(Connection.class);
        assertThat(session.open(null).getClass().getInterfaces()).containsExactly(Connection.class);
    }

    @Test
    void handleOfABranchForwardsDefaultMethodsUntilItsSessionEnds() throws SQLException {
        Connection handle = session.open(null);
        handle.beginRequest();
        session.end();

        assertThat(received).extracting(call -> call.method().getName()).containsExactly("beginRequest");
        assertThatThrownBy(handle::endRequest).isInstanceOf(SQLException.class);
        assertThatThrownBy(handle::createStatement).isInstanceOf(SQLException.class);
        assertThatThrownBy(() -> handle.setClientInfo("name", "value"))
                .isInstanceOf(UndeclaredThrowableException.class)
                .hasCauseInstanceOf(SQLException.class);
    }

    @Test
    void connectionsAreEqualOnlyToThemselves() throws SQLException {
        assertThat(routed).isNotEqualTo(driver).hasToString("driver");
        assertThat(session.open(null)).isNotEqualTo(session.open(null)).hasToString("connection of a branch");
    }
}
