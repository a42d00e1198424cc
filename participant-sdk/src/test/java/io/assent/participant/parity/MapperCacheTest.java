package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.StartupRefusedException;
import io.assent.protocol.SystemTest;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.CacheNamespace;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSessionFactory;
import org.junit.jupiter.api.Test;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/** Tests that a MyBatis mapper cache never holds a value from a distributed transaction. */
@SystemTest
class MapperCacheTest {

    @CacheNamespace
    interface CachedMapper {

        @Select("SELECT COUNT(*) FROM item")
        int count();
    }

    private static WebApplicationContextRunner runner(Consumer<Configuration> settings) {
        return JdbcService.runner()
                .withInitializer(context -> ((GenericApplicationContext) context)
                        .registerBean(SqlSessionFactory.class, () -> {
                            SqlSessionFactory sessions = DataAccess.myBatis(context.getBean(DataSource.class));
                            settings.accept(sessions.getConfiguration());
                            return sessions;
                        }));
    }

    private static CachedMapper registerMapper(ApplicationContext application) {
        SqlSessionFactory sessions = application.getBean(SqlSessionFactory.class);
        sessions.getConfiguration().addMapper(CachedMapper.class);
        return new SqlSessionTemplate(sessions).getMapper(CachedMapper.class);
    }

    @Test
    void startupFailsIfAMapperHasACache() {
        runner(settings -> settings.addMapper(CachedMapper.class))
                .run(application -> assertThat(application)
                        .getFailure()
                        .isInstanceOf(StartupRefusedException.class)
                        .hasMessageContaining(CachedMapper.class.getName()));
    }

    @Test
    void cachedMapperRegisteredAfterStartupIsRejectedOnlyInADistributedTransaction() {
        runner(settings -> {}).run(application -> {
            JdbcService service = JdbcService.of(application);
            CachedMapper mapper = registerMapper(application);

            assertThatThrownBy(() -> service.inBranch(mapper::count)).hasStackTraceContaining("cache-enabled=false");
            assertThat(service.local(mapper::count)).isZero();
        });
    }

    @Test
    void cachedMapperDoesNotReturnAnAbortedValueIfCachingIsDisabled() {
        runner(settings -> settings.setCacheEnabled(false)).run(application -> {
            JdbcService service = JdbcService.of(application);
            CachedMapper mapper = registerMapper(application);

            JdbcService.abortAfter(
                    service::distributed, () -> service.branch(() -> service.insert("tea") + mapper.count()));

            assertThat(mapper.count()).isZero();
        });
    }

    @Test
    void queryRepeatedInASupportsMethodSeesAnInnerChangeOrIsRejected() {
        runner(settings -> settings.setCacheEnabled(false))
                .withBean(Declarations.Annotated.class)
                .run(application -> {
                    JdbcService service = JdbcService.of(application);
                    CachedMapper mapper = registerMapper(application);
                    Callable<?> recount = () -> application
                            .getBean(Declarations.Annotated.class)
                            .supports(() -> Scenario.steps(
                                    mapper::count, () -> service.local(() -> service.insert("tea")), mapper::count));

                    assertThatThrownBy(() -> service.distributed(recount))
                            .hasStackTraceContaining("would not see the changes");
                    Object afterEarlierWork = service.distributed(
                            () -> Scenario.steps(() -> service.local(() -> service.insert("cup")), recount));

                    assertThat(afterEarlierWork).isEqualTo(2);
                });
    }

    @Test
    void startupSucceedsIfTheCachedMapperUsesAnotherDataSource() {
        Arrangement.LOGGER
                .runner(Arrangement.newH2Database())
                .withInitializer(context -> ((GenericApplicationContext) context)
                        .registerBean(SqlSessionFactory.class, () -> {
                            SqlSessionFactory sessions =
                                    DataAccess.myBatis(context.getBean("replica", DataSource.class));
                            sessions.getConfiguration().addMapper(CachedMapper.class);
                            return sessions;
                        }))
                .run(application -> JdbcService.assertCommitsAndRollsBack(JdbcService.of(application)));
    }
}
