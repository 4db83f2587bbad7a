package dev.matriarch.protocol.status.pooler;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;

/**
 * The leader's request to pause PgBouncer on all members, because it is about to stop the primary.
 *
 * @param number different for each attempt
 * @param isDue false while the members only prepare for it
 * @param extraMs how much longer than usual the primary may stay down
 */
public record Hold(
    long number,
    boolean isDue,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> extraMs) {}
