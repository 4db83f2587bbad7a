package dev.matriarch.protocol.operator.request;

import java.util.Optional;

/**
 * Schedules or cancels a restart of this member's PostgreSQL.
 *
 * @param wanted empty to cancel the scheduled restart
 */
public record RestartSchedule(Optional<ScheduledRestart> wanted) implements OperatorRequest {}
