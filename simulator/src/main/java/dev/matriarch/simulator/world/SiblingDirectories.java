package dev.matriarch.simulator.world;

import dev.matriarch.protocol.lifecycle.state.NodeEffect;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.simulator.basis.Violation;
import dev.matriarch.simulator.basis.Wal;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The complete data directories beside a host's own, by name. They outlive the agent. */
public final class SiblingDirectories {
  /** The newest data that was moved aside because the cluster had replaced it. */
  public static final String REPLACED = "replaced";

  /** Data that was shut down cleanly. */
  public record Directory(Wal data, boolean wasPrimary) {}

  private final Host host;
  private final Map<String, Directory> all = new HashMap<>();

  /** The generation IDs that were written into data, here. */
  private final Map<Long, Wal> installed = new HashMap<>();

  SiblingDirectories(Host host) {
    this.host = host;
  }

  public Optional<Directory> find(String name) {
    return Optional.ofNullable(all.get(name));
  }

  public void put(String name, Directory directory) {
    all.put(name, directory);
  }

  public void delete(String name) {
    all.remove(name);
  }

  /** The data that got this ID on this host. */
  public Optional<Wal> installed(long generation) {
    return Optional.ofNullable(installed.get(generation));
  }

  /** The agent may crash between the two renames. */
  void swap(NodeEffect.SwapData effect, Consumer<Outcome> ended) {
    var postgres = host.postgres;
    var source =
        effect.directory().isPresent()
            ? find(effect.directory().get())
            : postgres.wal.map(it -> new Directory(it, postgres.primaryOnDisk.isPresent()));
    if (postgres.runs()
        || source.isEmpty()
        || (host.world.injectsFaults && host.world.dice.hits(0.1))) {
      ended.accept(new Outcome.Failed("could not move the data directory aside"));
      return;
    }
    host.world.commitsGivenUp();
    effect.directory().ifPresent(_ -> postgres.wiped());
    host.agent()
        .later(
            host.world.dice.between(0, 100_000),
            () -> {
              Violation.require(!postgres.runs(), () -> host.id + " runs PostgreSQL during a swap");
              host.note(() -> "puts the new data into place");
              effect.directory().ifPresent(all::remove);
              postgres.provided(
                  source.get().data(), source.get().wasPrimary(), effect.generation());
              installed.put(effect.generation(), source.get().data());
              ended.accept(new Outcome.Done(""));
            });
  }
}
