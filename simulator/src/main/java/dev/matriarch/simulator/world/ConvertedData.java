package dev.matriarch.simulator.world;

import dev.matriarch.protocol.record.PreparedUpgrade;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import java.util.Optional;

/** The result of a major upgrade beside a host's data directory. It outlives the agent. */
public final class ConvertedData {
  private record Content(PreparedUpgrade upgrade, Wal linkedTo) {}

  private final Host host;
  private Optional<Content> content = Optional.empty();

  ConvertedData(Host host) {
    this.host = host;
  }

  public Optional<PreparedUpgrade> upgrade() {
    return content.map(Content::upgrade);
  }

  public void prepare(PreparedUpgrade upgrade, Wal linkedTo) {
    content = Optional.of(new Content(upgrade, linkedTo));
  }

  void adopt() {
    var change = upgrade().orElseThrow().change();
    Violation.require(
        host.world.wasChosen(change), () -> host.id + " adopts an upgrade that is not chosen");
    // An operator may have started it meanwhile.
    if (!host.postgres.runs() && host.postgres.wal.equals(content.map(Content::linkedTo))) {
      host.note(() -> "switches to the upgraded data");
      host.postgres.provided(Wal.initial(change.systemIdentifier()), true, change.id());
    }
    discard();
  }

  void discard() {
    content = Optional.empty();
  }
}
