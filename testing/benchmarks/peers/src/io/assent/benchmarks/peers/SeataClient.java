package io.assent.benchmarks.peers;

import io.seata.core.context.RootContext;
import io.seata.integration.http.JakartaTransactionPropagationInterceptor;
import io.seata.rm.RMClient;
import io.seata.rm.datasource.xa.DataSourceProxyXA;
import io.seata.tm.TMClient;
import io.seata.tm.api.GlobalTransaction;
import io.seata.tm.api.GlobalTransactionContext;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.restclient.RestClientCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Adds Seata's XA mode to a bank. Seata's starter predates Spring Boot 4, so this
 * class installs the same parts through Seata's API: the data source proxy, a global transaction around a transfer or
 * an order, and the header that carries its ID.
 */
@AutoConfiguration
public class SeataClient implements WebMvcConfigurer {

    private static final String GROUP = "default_tx_group";
    private static final int TIMEOUT_MILLIS = 20_000;

    @Bean
    static BeanPostProcessor seataDataSourceProxy(Environment environment) {
        String application = environment.getRequiredProperty("spring.application.name");
        TMClient.init(application, GROUP);
        RMClient.init(application, GROUP);
        return new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                if (bean instanceof DataSource pool) {
                    return new DataSourceProxyXA(pool);
                }
                return bean;
            }
        };
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static NameMatchMethodPointcutAdvisor globalTransaction() {
        MethodInterceptor interceptor = invocation -> {
            GlobalTransaction transaction = GlobalTransactionContext.createNew();
            transaction.begin(TIMEOUT_MILLIS, "transfer");
            Object result;
            try {
                result = invocation.proceed();
            } catch (RuntimeException e) {
                transaction.rollback();
                throw e;
            }
            transaction.commit();
            return result;
        };
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(interceptor);
        advisor.setMappedNames("transferJointly", "orderJointly");
        // The global transaction must enclose a local one of the same method.
        advisor.setOrder(0);
        return advisor;
    }

    @Bean
    RestClientCustomizer transactionHeader() {
        return builder -> builder.requestInitializer(request -> {
            if (RootContext.inGlobalTransaction()) {
                request.getHeaders().set(RootContext.KEY_XID, RootContext.getXID());
            }
        });
    }

    @Override
    public void addInterceptors(InterceptorRegistry registry) {
        registry.addInterceptor(new JakartaTransactionPropagationInterceptor());
    }
}
