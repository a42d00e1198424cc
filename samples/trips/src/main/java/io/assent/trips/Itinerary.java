package io.assent.trips;

import java.util.List;

/** A booked trip, with the references of the agency, the airline and the hotel. */
record Itinerary(String trip, List<String> references) {}
