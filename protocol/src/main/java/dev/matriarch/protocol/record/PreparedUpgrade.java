package dev.matriarch.protocol.record;

import dev.matriarch.protocol.model.Position;

/**
 * Converted data that waits beside a member's data directory. The two share their table files, so
 * the converted data must not be used until {@code change} is chosen.
 *
 * @param checkpoint the shutdown checkpoint of the old data that was converted
 */
public record PreparedUpgrade(RecordChange.Replace change, Position checkpoint) {}
