package dev.matriarch.simulator.world;

import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.Instance;
import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import dev.matriarch.simulator.mutation.Mutation;
import java.util.Optional;

/** The result of a major upgrade beside a host's data directory. It outlives the agent. */
public final class ConvertedData {
  private record Content(PreparedUpgrade upgrade, Wal converted) {}

  private final Host host;
  private Optional<Content> content = Optional.empty();

  ConvertedData(Host host) {
    this.host = host;
  }

  public Optional<PreparedUpgrade> upgrade() {
    return content.map(Content::upgrade);
  }

  /** The control file is taken to show the last record of the WAL. */
  public boolean fits(PreparedUpgrade upgrade) {
    var postgres = host.postgres;
    return postgres
        .wal
        .filter(it ->
            host.world.mutation == Mutation.LINKED_WITHOUT_THE_CHECKPOINT
                || upgrade.fits(
                    new Position(it.timeline(), new Lsn(it.end() - 1)),
                    postgres.shutdown() == Instance.Shutdown.PRIMARY_UNCLEAN))
        .isPresent();
  }

  /** {@code converted} is the WAL of the data that the leader has converted. */
  public void prepare(PreparedUpgrade upgrade, Wal converted) {
    content = Optional.of(new Content(upgrade, converted));
  }

  void adopt() {
    var change = upgrade().orElseThrow().change();
    Violation.require(
        host.world.wasChosen(change), () -> host.id + " adopts an upgrade that is not chosen");
    // An operator may have started it meanwhile.
    if (!host.postgres.runs() && fits(upgrade().orElseThrow())) {
      Violation.require(
          host.postgres.wal.equals(content.map(Content::converted)),
          () -> host.id + " uses table files that differ from those that were converted");
      host.note(() -> "switches to the upgraded data");
      var id = host.postgres.replication.incarnation;
      // pg_upgrade returns to the first timeline, but continues the WAL positions.
      var wal = Wal.initial(change.systemIdentifier()).grown(host.postgres.replication.walEnd());
      host.postgres.provided(wal, true, change.id());
      host.postgres.numbered(id);
    }
    discard();
  }

  void discard() {
    content = Optional.empty();
  }
}
