package io.assent.coordinator.rest;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.GetMapping;

/** Redirects {@code GET /} to the console. */
@Controller
final class RootController {

    /** The location is relative, so that it also works under a context path or behind a proxy that adds a prefix. */
    @GetMapping("/")
    ResponseEntity<Void> redirectToConsole() {
        return ResponseEntity.status(HttpStatus.FOUND)
                .header(HttpHeaders.LOCATION, "console/")
                .build();
    }
}
