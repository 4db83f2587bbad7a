package dev.matriarch.protocol.response;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** One element of {@code GET /slots}. */
public record SlotRow(
    String name,
    String type,
    Optional<String> database,
    Optional<String> plugin,
    String state,
    Optional<String> reason,
    boolean active,
    List<String> readyOn,
    Map<String, Long> retainedBytes) {}
