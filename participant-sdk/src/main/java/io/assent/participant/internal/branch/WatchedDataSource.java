package io.assent.participant.internal.branch;

import io.assent.participant.DatabaseGuard;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** What a {@link BranchDataSource} does. */
final class WatchedDataSource extends DelegatingDataSource implements BranchDataSource {

    private final String name;
    private final UnitsOfWork units;
    private final OutsideWork outsideWork;

    /** Whether it only leads to another data source of the application, which is watched as well. */
    private final Supplier<Boolean> isOnTheWay;

    private volatile boolean branched;
    private volatile DatabaseGuard guard = DatabaseGuard.NONE;

    private WatchedDataSource(DataSource original, String name, UnitsOfWork units) {
        super(original);
        this.name = name;
        this.units = units;
        this.outsideWork = new OutsideWork(units);
        this.isOnTheWay = SingletonSupplier.of(() -> Databases.leadsToWatched(original));
    }

    /**
     * Watches the bean of this name. Who injects it by its own class, or calls the method that makes it, still can, where
     * that class can be extended.
     */
    static BranchDataSource watch(DataSource original, String name, UnitsOfWork units) {
        WatchedDataSource watched = new WatchedDataSource(original, name, units);
        ClassLoader loader = BranchDataSource.class.getClassLoader();
        ClassLoader ofOriginal = original.getClass().getClassLoader();
        boolean visible = ClassUtils.isVisible(BranchDataSource.class, ofOriginal); // Not from a server's own pool.
        ProxyFactory proxy = new ProxyFactory(original);
        proxy.addInterface(BranchDataSource.class);
        proxy.setProxyTargetClass(visible && isOpen(original.getClass()));
        proxy.addAdvice((MethodInterceptor) call -> {
            Method method = call.getMethod();
            if ("getConnection".equals(method.getName())) {
                @Nullable Object[] user = call.getArguments();
                return user.length == 0
                        ? watched.getConnection()
                        : watched.getConnection(String.valueOf(user[0]), String.valueOf(user[1]));
            }
            boolean own = call.getArguments().length == 1 && call.getArguments()[0] == BranchDataSource.class;
            if (own) {
                return "unwrap".equals(method.getName()) ? ((ProxyMethodInvocation) call).getProxy() : (Object) true;
            }
            return method.getDeclaringClass() == BranchDataSource.class
                    ? AopUtils.invokeJoinpointUsingReflection(watched, method, call.getArguments())
                    : call.proceed();
        });
        return (BranchDataSource) proxy.getProxy(visible ? ofOriginal : loader);
    }

    /** Whether an object of a class made from this one can stand for another: no method escapes it. */
    private static boolean isOpen(Class<?> type) {
        return !Proxy.isProxyClass(type)
                && !Modifier.isFinal(type.getModifiers())
                && Arrays.stream(type.getMethods())
                        .filter(method -> method.getDeclaringClass() != Object.class)
                        .noneMatch(method -> Modifier.isFinal(method.getModifiers()));
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public void bindToParticipant(DatabaseGuard guardOfDatabase) {
        Databases.requireOne(original(), name);
        guard = guardOfDatabase;
        branched = true;
    }

    @Override
    public DataSource original() {
        return obtainTargetDataSource();
    }

    @Override
    public DataSource outsideOfBranches() {
        DataSource innermost = Databases.innermost(original());
        return new DelegatingDataSource(innermost) {
            @Override
            public Connection getConnection() throws SQLException {
                return guard.connection(innermost.getConnection());
            }

            @Override
            public Connection getConnection(String username, String password) throws SQLException {
                return guard.connection(innermost.getConnection(username, password));
            }
        };
    }

    @Override
    public Connection getConnection() throws SQLException {
        return connection(original()::getConnection);
    }

    @Override
    public Connection getConnection(String username, String password) throws SQLException {
        return connection(() -> original().getConnection(username, password));
    }

    /** Whether what this thread changes now outside of a unit may stay whatever the outcome of its transaction is. */
    boolean mayChange() {
        return units.mayCommitAlone();
    }

    /** Refuses a statement that changes something unless it may stay whatever the outcome is. */
    void refuseChange(String sql) {
        outsideWork.refuseChange(name, branched, sql);
    }

    /** Opens a connection of the original. */
    @FunctionalInterface
    private interface Opening {
        Connection open() throws SQLException;
    }

    private Connection connection(Opening opening) throws SQLException {
        if (!branched && isOnTheWay.get()) {
            return opening.open();
        }
        UnitOfWork unit = units.active().orElse(null);
        if (unit != null && branched) {
            return unit.connection().proxy();
        }
        if (unit != null && !units.isSetApart()) {
            throw outsideWork.ofOtherDatabase(name);
        }
        return OutsideConnection.watch(guard.connection(opening.open()), this);
    }
}
