package io.assent.coordinator.security;

import io.assent.protocol.api.CallerView;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Arrays;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Serves {@code GET /v1/caller}, from which the console learns its user's name and the actions to offer. */
@RestController
final class CallerController {

    @GetMapping(ApiPaths.CALLER)
    CallerView caller(HttpServletRequest request) {
        Caller caller = Caller.of(request);
        return new CallerView(
                caller.name(),
                Arrays.stream(Role.values()).filter(caller::is).map(Role::name).toList());
    }
}
