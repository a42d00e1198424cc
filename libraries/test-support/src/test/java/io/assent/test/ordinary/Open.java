package io.assent.test.ordinary;

import org.springframework.context.annotation.Bean;
import org.springframework.security.web.DefaultSecurityFilterChain;
import org.springframework.security.web.SecurityFilterChain;

/** Lets every request pass Spring Security. */
class Open {

    @Bean
    SecurityFilterChain security() {
        return new DefaultSecurityFilterChain(request -> true);
    }
}
