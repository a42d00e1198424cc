package io.assent.participant.internal.branch;

import io.assent.participant.StartupRefusedException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** What lies behind a data source: a pool, another data source, or several. */
final class Databases {

    private Databases() {}

    /**
     * Checks that a participant can be bound to it.
     *
     * @param name the bean's name
     * @throws StartupRefusedException when it leads to several databases
     */
    static void requireOne(DataSource dataSource, String name) {
        if (choosesAmongSeveral(dataSource)) {
            throw new StartupRefusedException(
                    "The data source \"" + name + "\" chooses among several databases ("
                            + AopUtils.getTargetClass(dataSource).getSimpleName()
                            + "), and a participant is one: branches would always work in the same.",
                    "Define the database of this participant as a bean of its own, and name it in"
                            + " assent.participant.data-source. A branch that is led to another one is refused.");
        }
    }

    /** Libraries other than Spring have a class of their own for this, under the same name. */
    private static boolean choosesAmongSeveral(DataSource dataSource) {
        for (Class<?> type = AopUtils.getTargetClass(dataSource); type != null; type = type.getSuperclass()) {
            if (type.getSimpleName().contains("RoutingDataSource")) {
                return true;
            }
        }
        return wraps(dataSource, AbstractRoutingDataSource.class);
    }

    /** Whether every way from this data source leads over another one that is watched itself. */
    static boolean leadsToWatched(DataSource dataSource) {
        if (dataSource instanceof AbstractRoutingDataSource routing) {
            return Stream.concat(
                            routing.getResolvedDataSources().values().stream(),
                            Stream.ofNullable(routing.getResolvedDefaultDataSource()))
                    .allMatch(target -> target instanceof BranchDataSource || leadsToWatched(target));
        }
        return wraps(dataSource, BranchDataSource.class);
    }

    /** The last data source on the way, which nobody watches. */
    static DataSource innermost(DataSource dataSource) {
        DataSource found = dataSource;
        try {
            while (found.isWrapperFor(BranchDataSource.class)) {
                found = Objects.requireNonNull(found.unwrap(BranchDataSource.class))
                        .original();
            }
            return found;
        } catch (SQLException e) {
            throw new IllegalStateException("A data source could not be asked what it wraps", e);
        }
    }

    private static boolean wraps(DataSource dataSource, Class<?> type) {
        try {
            return dataSource.isWrapperFor(type);
        } catch (SQLException | RuntimeException e) {
            return false; // Nothing is wrapped yet, or it depends on the moment.
        }
    }
}
