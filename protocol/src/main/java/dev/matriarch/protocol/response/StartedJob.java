package dev.matriarch.protocol.response;

import java.util.Optional;

/** {@code POST /backup} and {@code POST /test-backup}. */
public record StartedJob(String member, long id, Optional<Integer> repo) {}
