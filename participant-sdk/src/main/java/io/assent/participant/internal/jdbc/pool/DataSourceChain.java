package io.assent.participant.internal.jdbc.pool;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.ReflectionUtils;

/** Inspects the wrappers between a {@code DataSource} bean and its connection pool. */
public final class DataSourceChain {

    /** Guards against wrappers that refer to each other. */
    private static final int MAX_DEPTH = 32;

    private DataSourceChain() {}

    /**
     * Returns the innermost {@link DelegatingDataSource} of the chain that starts with the given data source, or null
     * if that data source does not delegate to a fixed target.
     */
    public static @Nullable DelegatingDataSource lastDelegating(DataSource dataSource) {
        DelegatingDataSource last = null;
        DataSource next = dataSource;
        for (int depth = 0; depth < MAX_DEPTH; depth++) {
            if (!(next instanceof DelegatingDataSource delegating)
                    || hasChangingTarget(next)
                    || delegating.getTargetDataSource() == null) {
                break;
            }
            last = delegating;
            next = delegating.getTargetDataSource();
        }
        return last;
    }

    /** Returns whether the data source is a proxy whose target can change, such as that of a scoped bean. */
    private static boolean hasChangingTarget(DataSource dataSource) {
        return dataSource instanceof Advised advised
                && !advised.getTargetSource().isStatic();
    }

    /** Returns the target of {@link #lastDelegating}, or the given data source if there is no such wrapper. */
    public static DataSource end(DataSource dataSource) {
        DelegatingDataSource last = lastDelegating(dataSource);
        return last == null ? dataSource : Objects.requireNonNull(last.getTargetDataSource());
    }

    /** Returns whether the data source, or one behind it, chooses among several databases. */
    public static boolean isRouting(DataSource dataSource) {
        DataSource end = end(dataSource);
        // The name is compared because other libraries have routing classes that do not extend Spring's.
        for (Class<?> type = AopProxyUtils.ultimateTargetClass(end); type != null; type = type.getSuperclass()) {
            if (type.getSimpleName().contains("RoutingDataSource")) {
                return true;
            }
        }
        return unwrap(dataSource, AbstractRoutingDataSource.class) != null;
    }

    /** Returns the object of this type that the data source is or wraps, or null. */
    public static <T> @Nullable T unwrap(DataSource dataSource, Class<T> type) {
        if (type.isInstance(dataSource)) {
            return type.cast(dataSource);
        }
        try {
            return dataSource.isWrapperFor(type) ? dataSource.unwrap(type) : null;
        } catch (SQLException | RuntimeException e) {
            return null; // Nothing is wrapped yet, or the target depends on the current request.
        }
    }

    /** Returns whether the class wraps another data source in a field. An embedded database does not count. */
    public static boolean holdsDataSource(Class<?> type) {
        List<Field> found = new ArrayList<>();
        ReflectionUtils.doWithFields(
                type,
                found::add,
                field ->
                        !Modifier.isStatic(field.getModifiers()) && DataSource.class.isAssignableFrom(field.getType()));
        return !found.isEmpty() && !EmbeddedDatabase.class.isAssignableFrom(type);
    }
}
