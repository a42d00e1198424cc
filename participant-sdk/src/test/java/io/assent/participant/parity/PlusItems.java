package io.assent.participant.parity;

import com.baomidou.mybatisplus.annotation.IdType;
import com.baomidou.mybatisplus.annotation.TableId;
import com.baomidou.mybatisplus.annotation.TableName;
import com.baomidou.mybatisplus.core.mapper.BaseMapper;
import com.baomidou.mybatisplus.spring.service.impl.ServiceImpl;
import java.util.ArrayList;
import java.util.List;
import org.apache.ibatis.session.SqlSessionFactory;
import org.mybatis.spring.mapper.MapperFactoryBean;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** A MyBatis-Plus service for the table {@code item}. */
public class PlusItems extends ServiceImpl<PlusItems.Rows, PlusItems.Row> {

    /** Fixes the node of the ID generator, which would otherwise look up the host's name. */
    public static final List<String> PROPERTIES = List.of(
            "mybatis-plus.global-config.banner=false",
            "mybatis-plus.global-config.sequence.worker-id=1",
            "mybatis-plus.global-config.sequence.datacenter-id=1");

    @TableName("item")
    public static class Row {
        @TableId(type = IdType.INPUT)
        public String id;
    }

    public interface Rows extends BaseMapper<Row> {}

    @Import(PlusItems.class)
    public static class Beans {
        @Bean
        MapperFactoryBean<Rows> rows(SqlSessionFactory sessions) {
            MapperFactoryBean<Rows> mapper = new MapperFactoryBean<>(Rows.class);
            mapper.setSqlSessionFactory(sessions);
            return mapper;
        }
    }

    static WebApplicationContextRunner addTo(WebApplicationContextRunner runner) {
        return runner.withConfiguration(DataSourceSetup.starters(List.of(DataSourceSetup.MYBATIS_PLUS)))
                .withPropertyValues(PROPERTIES.toArray(String[]::new))
                .withUserConfiguration(Beans.class);
    }

    public static List<Row> rows(String... ids) {
        List<Row> rows = new ArrayList<>();
        for (String id : ids) {
            Row row = new Row();
            row.id = id;
            rows.add(row);
        }
        return rows;
    }
}
