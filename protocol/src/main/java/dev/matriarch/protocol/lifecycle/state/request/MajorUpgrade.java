package dev.matriarch.protocol.lifecycle.state.request;

import dev.matriarch.protocol.record.PreparedUpgrade;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;

/**
 * A node's part in {@code matriarch upgrade}.
 *
 * @param outage only on the leader that converts the data
 */
@RecordBuilder
public record MajorUpgrade(Optional<Outage> outage, Optional<Pending> pending)
    implements MajorUpgradeBuilder.With {
  public static final MajorUpgrade NONE = new MajorUpgrade(Optional.empty(), Optional.empty());

  /**
   * The time in which the leader keeps its lease, and its primary stopped.
   *
   * @param id of the request
   * @param until the end of {@code limit}, from {@code STOPPED} on
   */
  public record Outage(long id, long term, Duration limit, Stage stage, Duration until) {
    public enum Stage {
      HOLDING_CLIENTS,
      STOPPED,
      /** The upgrade can no longer be aborted. */
      PROPOSED
    }

    public Outage in(Stage next, Duration end) {
      return new Outage(id, term, limit, next, end);
    }
  }

  /**
   * Converted data whose fate is open.
   *
   * @param chosenTerm a record of this term is known to have been chosen
   * @param nextAt when the election is asked for the outcome, if there is no leader
   */
  public record Pending(
      PreparedUpgrade data, Activity activity, Optional<Long> chosenTerm, Duration nextAt) {
    public enum Activity {
      NONE,
      ASKING,
      ADOPTING,
      DISCARDING
    }

    public Pending with(Activity next, Duration at) {
      return new Pending(data, next, chosenTerm, at);
    }
  }
}
