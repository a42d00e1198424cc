package io.assent.trips;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;

/** Thrown when a service cannot take a party. No retry would succeed. */
@ResponseStatus(HttpStatus.UNPROCESSABLE_CONTENT)
final class NoRoomException extends RuntimeException {

    NoRoomException(String message) {
        super(message);
    }
}
