package io.assent.participant.internal.branch;

import javax.sql.DataSource;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Puts a {@link BranchDataSource} before every data source of the application. */
public final class DataSourceWatch implements BeanPostProcessor {

    private final UnitsOfWork units;

    /** A watch for the data sources of one service. */
    public DataSourceWatch(UnitsOfWork units) {
        this.units = units;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        boolean watched =
                bean instanceof DataSource && !(bean instanceof BranchDataSource) && !name.startsWith("scopedTarget.");
        return watched ? WatchedDataSource.watch((DataSource) bean, name, units) : bean;
    }
}
