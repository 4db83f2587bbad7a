package dev.matriarch.multijvm.chaos;

import dev.matriarch.multijvm.cluster.Mode;
import dev.matriarch.multijvm.fault.FaultOutcome;
import dev.matriarch.multijvm.fault.schedule.Fault;
import dev.matriarch.multijvm.fault.schedule.FaultKind;
import dev.matriarch.multijvm.fault.schedule.ScheduledFault;
import dev.matriarch.multijvm.report.FaultReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What the faults of a round do not excuse. */
final class RoundLimits {
  /** A bit of a fault's random number that does not also choose its target. */
  private static final long STAYS_OFF = 1 << 20;

  private RoundLimits() {}

  /** The power loss, in half of the rounds with one, that lasts until the others are writable. */
  static Optional<ScheduledFault> lasting(List<ScheduledFault> faults, Mode mode) {
    // Another fault can make an asynchronous standby lag too far to be promoted.
    var needsHost =
        (!mode.isSynchronous() && faults.size() > 1)
            || faults.stream()
                .anyMatch(
                    it -> it.kind() == FaultKind.PAUSE || it.kind() == FaultKind.REINITIALIZE);
    return faults.stream()
        .filter(
            it -> !needsHost && it.kind() == FaultKind.POWER_LOSS && (it.chance() & STAYS_OFF) != 0)
        .findFirst();
  }

  /** The longest write outage, if all faults struck one node and left a healthy majority. */
  static Optional<Duration> outage(List<FaultReport> faults, Duration lease) {
    var done = faults.stream().filter(FaultReport::isDone).toList();
    var nodes =
        done.stream().map(it -> ((FaultOutcome.Done) it.outcome()).node()).distinct().count();
    var kinds = done.stream().map(it -> it.scheduled().kind()).toList();
    if (nodes != 1 || !kinds.stream().allMatch(FaultKind::leavesMajority)) {
      return Optional.empty();
    }
    return kinds.stream().map(it -> Bounds.outage(it, lease)).reduce(Duration::plus);
  }

  /** How many data directories may be replaced. Each further fault can interrupt one rewind. */
  static int clones(List<FaultKind> kinds) {
    return kinds.size() - 1 + kinds.stream().mapToInt(RoundLimits::clonesAfter).sum();
  }

  private static int clonesAfter(FaultKind kind) {
    return switch (kind.fault()) {
      // The first attempt can fail too.
      case Fault.PowerLossIn _, Fault.Disk _ -> 2;
      case Fault.Request(var action) -> action == Fault.Action.REINITIALIZE ? 1 : 0;
      case Fault.Links(var shape) ->
          shape == Fault.Shape.FLAPPING || shape == Fault.Shape.LOSSY ? 1 : 0;
      case Fault.Signal _, Fault.PowerLoss _, Fault.Everywhere _, Fault.Clock _, Fault.Wipe _ -> 0;
    };
  }
}
