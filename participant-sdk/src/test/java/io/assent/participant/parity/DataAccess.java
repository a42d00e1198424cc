package io.assent.participant.parity;

import io.assent.participant.parity.Program.Library;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Options;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.jspecify.annotations.Nullable;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.transaction.SpringManagedTransactionFactory;
import org.springframework.data.annotation.Id;
import org.springframework.data.jdbc.core.JdbcAggregateTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.orm.jpa.SharedEntityManagerCreator;

/** Inserts and reads the rows of one table through each data access library. */
final class DataAccess {

    /** The row of Spring Data JDBC, which derives the table's name from this one. */
    record Entry(@Id int id) {}

    /** The queries bypass the session's cache, which does not see the inserts of other libraries. */
    interface Mapper {

        @Insert("INSERT INTO entry VALUES (#{id})")
        void insert(int id);

        @Select(QUERY)
        @Options(flushCache = Options.FlushCachePolicy.TRUE)
        List<Integer> ids();
    }

    private static final String INSERT = "INSERT INTO entry VALUES (?)";
    private static final String QUERY = "SELECT id FROM entry ORDER BY id";

    private final JdbcTemplate jdbc;
    private final Mapper mapper;
    private final DSLContext jooq;
    private final JdbcAggregateTemplate aggregates;
    private final @Nullable EntityManager entities;

    DataAccess(DataSource dataSource, JdbcAggregateTemplate aggregates, Optional<EntityManagerFactory> jpa) {
        this.jdbc = new JdbcTemplate(dataSource);
        SqlSessionFactory sessions = myBatis(dataSource);
        sessions.getConfiguration().addMapper(Mapper.class);
        this.mapper = new SqlSessionTemplate(sessions).getMapper(Mapper.class);
        this.jooq = DSL.using(new TransactionAwareDataSourceProxy(dataSource), SQLDialect.DEFAULT);
        this.aggregates = aggregates;
        this.entities =
                jpa.map(SharedEntityManagerCreator::createSharedEntityManager).orElse(null);
        jdbc.execute("CREATE TABLE entry (id INT PRIMARY KEY)");
    }

    static SqlSessionFactory myBatis(DataSource dataSource) {
        return new SqlSessionFactoryBuilder()
                .build(new Configuration(new Environment("test", new SpringManagedTransactionFactory(), dataSource)));
    }

    List<Library> libraries() {
        return Stream.of(Library.values())
                .filter(library -> library != Library.JPA || entities != null)
                .toList();
    }

    void insert(Library library, int id) {
        switch (library) {
            case JDBC -> jdbc.update(INSERT, id);
            case MYBATIS -> mapper.insert(id);
            case JOOQ -> jooq.execute(INSERT, id);
            case SPRING_DATA_JDBC -> aggregates.insert(new Entry(id));
            case JPA -> entities.createNativeQuery(INSERT).setParameter(1, id).executeUpdate();
        }
    }

    List<?> read(Library library) {
        return switch (library) {
            case JDBC -> jdbc.queryForList(QUERY, Integer.class);
            case MYBATIS -> mapper.ids();
            case JOOQ -> jooq.fetch(QUERY).getValues(0);
            case SPRING_DATA_JDBC ->
                aggregates.findAll(Entry.class).stream().map(Entry::id).sorted().toList();
            case JPA -> entities.createNativeQuery(QUERY).getResultList();
        };
    }

    void deleteAll() {
        jdbc.update("DELETE FROM entry");
    }
}
