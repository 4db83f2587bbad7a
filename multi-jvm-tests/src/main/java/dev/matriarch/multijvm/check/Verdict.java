package dev.matriarch.multijvm.check;

import java.util.List;

/**
 * What the checks found in a history.
 *
 * @param lost acknowledged rows that are missing, which a failover may cause in mode {@code off}
 */
public record Verdict(List<Violation> violations, int lost) {}
