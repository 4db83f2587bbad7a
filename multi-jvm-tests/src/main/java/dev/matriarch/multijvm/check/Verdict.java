package dev.matriarch.multijvm.check;

import java.util.List;

/**
 * What the checks found in a history.
 *
 * @param lost acknowledged rows that are missing, which a failover may cause in mode {@code off}
 * @param canceled rows whose insert succeeded only because its client canceled the wait
 * @param canceledLost those of them that are missing, which a failover may cause in any mode
 */
public record Verdict(List<Violation> violations, int lost, int canceled, int canceledLost) {}
