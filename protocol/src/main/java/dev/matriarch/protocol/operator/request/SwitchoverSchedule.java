package dev.matriarch.protocol.operator.request;

import java.util.Optional;

/**
 * Schedules or cancels a switchover.
 *
 * @param wanted replaces any scheduled switchover; empty to cancel it
 */
public record SwitchoverSchedule(Optional<ScheduledSwitchover> wanted) implements OperatorRequest {}
