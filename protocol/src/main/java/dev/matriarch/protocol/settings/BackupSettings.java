package dev.matriarch.protocol.settings;

import java.time.Duration;

/**
 * The {@code backup} section of the dynamic configuration.
 *
 * @param stanza of pgBackRest
 * @param maxAge the age at which the last good backup is overdue
 */
public record BackupSettings(String stanza, Duration maxAge) {}
