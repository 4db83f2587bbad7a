package dev.matriarch.protocol.lifecycle.procedure;

import dev.matriarch.protocol.election.state.ElectionEffect;
import dev.matriarch.protocol.lifecycle.server.ObservationRules;
import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.lifecycle.state.NodeState;
import dev.matriarch.protocol.lifecycle.state.request.MajorUpgrade.Pending;
import dev.matriarch.protocol.lifecycle.state.request.MajorUpgrade.Pending.Activity;
import dev.matriarch.protocol.lifecycle.turn.GatedEffects;
import dev.matriarch.protocol.lifecycle.turn.NodeTurn;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.PgRole;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.protocol.record.RecordChange;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides the fate of a {@link PreparedUpgrade}. It replaces the data directory once the upgrade is
 * known to be chosen, and is discarded once a leader has written past its checkpoint.
 */
public final class UpgradedDataRules {
  /** An election that is under way goes first. */
  private static final Duration ASK_AFTER = Duration.ofSeconds(3);

  private UpgradedDataRules() {}

  public static void prepared(NodeTurn turn, PreparedUpgrade data) {
    var activity = OutageRules.propose(turn, data) ? Activity.ASKING : Activity.NONE;
    set(turn, new Pending(data, activity, Optional.empty(), turn.after(ASK_AFTER)));
  }

  static boolean isAsking(NodeTurn turn) {
    return turn.upgrade.pending().filter(it -> it.activity() == Activity.ASKING).isPresent();
  }

  public static void decided(NodeTurn turn, ElectionEffect.Verdict verdict) {
    if (isAsking(turn)) {
      var pending = turn.upgrade.pending().orElseThrow();
      var term =
          verdict instanceof ElectionEffect.Verdict.Chosen(var version)
              ? Optional.of(version.ballot().term())
              : pending.chosenTerm();
      set(turn, new Pending(pending.data(), Activity.NONE, term, turn.after(ASK_AFTER)));
    }
  }

  public static boolean isAdopting(NodeTurn turn) {
    return turn.upgrade.pending().filter(it -> it.activity() == Activity.ADOPTING).isPresent();
  }

  public static void settled(NodeTurn turn) {
    if (isAdopting(turn)) {
      ObservationRules.directoryChanged(turn);
    }
    turn.upgrade = turn.upgrade.withPending(Optional.empty());
  }

  public static void advance(NodeTurn turn) {
    var node = turn.node();
    var idle = turn.upgrade.pending().filter(it -> it.activity() == Activity.NONE);
    if (idle.isEmpty() || node.record().isEmpty() || turn.upgrade.outage().isPresent()) {
      return;
    }
    var pending = idle.get();
    if (isChosen(node, pending)) {
      if (turn.work.isIdle() && turn.instance().isDown() && !ProcedureRules.isSwapping(turn)) {
        adopt(turn, pending);
      }
    } else if (isObsolete(node, pending.data())) {
      set(turn, pending.with(Activity.DISCARDING, turn.now));
      turn.emit(new NodeEffect.DiscardUpgrade());
    } else if (node.leader().isPresent()) {
      set(turn, pending.with(Activity.NONE, turn.after(ASK_AFTER)));
    } else if (turn.hasCome(pending.nextAt())) {
      // The leader may have died when only some voters had stored its proposal.
      set(turn, pending.with(Activity.ASKING, turn.now));
      turn.emit(new NodeEffect.ProposeUpgrade(new RecordChange.Confirm()));
    }
  }

  public static void adopt(NodeTurn turn, Pending pending) {
    var effect = GatedEffects.switchToUpgrade(turn);
    if (effect.isPresent()) {
      set(turn, pending.with(Activity.ADOPTING, turn.now));
      turn.emit(effect.get());
    }
  }

  public static boolean isChosen(NodeState node) {
    var pending = node.upgrade().pending();
    return pending.isPresent() && node.record().isPresent() && isChosen(node, pending.get());
  }

  /** A stored record may still be overruled. Another member uses the new data only if it cannot. */
  private static boolean isChosen(NodeState node, Pending pending) {
    var change = pending.data().change();
    var record = node.record().orElseThrow();
    return change.isIn(record)
        && (pending.chosenTerm().filter(it -> it <= record.term()).isPresent()
            || !record.awaitsFirstLeader()
            || node.members().all().values().stream()
                .anyMatch(
                    it -> it.systemIdentifier().equals(Optional.of(change.systemIdentifier()))));
  }

  private static boolean isObsolete(NodeState node, PreparedUpgrade data) {
    var written =
        node.holdsLease()
            ? node.postgres().primary().map(it -> new Position(it.timeline(), it.flushed()))
            : node.leaderStatus()
                .filter(it -> it.role() == PgRole.PRIMARY && it.runsOn(node.timeline()))
                .map(it -> new Position(node.timeline(), it.location().orElse(Lsn.ZERO)));
    return !data.change().isIn(node.record().orElseThrow())
        && written.filter(it -> it.compareTo(data.checkpoint()) > 0).isPresent();
  }

  /** Whether the prepared data is being adopted, or the record names it. */
  static boolean replacesData(NodeTurn turn) {
    return isAdopting(turn)
        || turn.upgrade
            .pending()
            .flatMap(it -> turn.node().record().filter(it.data().change()::isIn))
            .isPresent();
  }

  private static void set(NodeTurn turn, Pending pending) {
    turn.upgrade = turn.upgrade.withPending(Optional.of(pending));
  }
}
