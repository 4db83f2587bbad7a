package dev.matriarch.protocol.status;

/**
 * The leader's request to pause PgBouncer on all members, because it is about to stop the primary.
 *
 * @param number different for each attempt
 * @param isDue false while the members only prepare for it
 */
public record Hold(long number, boolean isDue) {}
