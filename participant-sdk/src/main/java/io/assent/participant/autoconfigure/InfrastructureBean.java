package io.assent.participant.autoconfigure;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;

/** Declares an advisor, a post-processor or a bean that they need. Without AspectJ, only such advisors apply. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Bean
@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
@interface InfrastructureBean {}
