package io.assent.trips;

import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.Positive;
import jakarta.validation.constraints.Size;

/** A trip to book. */
record Trip(@NotBlank @Size(max = 64) String id, @Positive int travelers) {}
