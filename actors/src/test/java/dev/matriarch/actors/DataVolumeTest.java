package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestMount;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.protocol.election.state.LeaseView;
import dev.matriarch.protocol.lifecycle.Statuses;
import dev.matriarch.protocol.model.NodeId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class DataVolumeTest {
  private static final NodeId A = new NodeId("a");

  @Test
  void aMemberIsClonedOntoANewVolumeButNotWithoutOne() throws Exception {
    try (var fixture = new PgFixture();
        var host = new TestHost("b")) {
      var primary = fixture.primary("a");
      primary.execute("SELECT pg_create_physical_replication_slot('b', true)");
      try (var _ = mount(host.dataDir())) {
        follow(
            host,
            primary,
            agent -> {
              agent.streams();
              PgFixture.eventually(
                  () -> Files.exists(host.root().resolve("state/control/data-volume")));
            });
      }

      follow(host, primary, agent -> awaitTrouble(agent, "is not mounted"));
      assertThat(host.dataDir()).isEmptyDirectory();

      try (var _ = mount(host.dataDir())) {
        follow(host, primary, TestAgent::streams);
      }
    }
  }

  @Test
  void aTablespaceIsNotClonedBelowABareMountPoint() throws Exception {
    var root = TestPlace.directory("matriarch-tablespace");
    var disk = Files.createDirectory(root.resolve("disk"));
    var original = Files.createDirectory(root.resolve("original"));
    PgFixture.own(disk);
    PgFixture.own(original);
    var keys = "  basebackup: {tablespace-mapping: '%s=%s/space'}%n".formatted(original, disk);
    try (var host = new TestHost("b", root, "", keys);
        var fixture = new PgFixture()) {
      var primary = fixture.primary("a");
      primary.execute("SELECT pg_create_physical_replication_slot('b', true)");
      primary.execute("CREATE TABLESPACE space LOCATION '%s'".formatted(original));
      try (var _ = mount(disk)) {
        follow(
            host,
            primary,
            agent -> {
              agent.streams();
              PgFixture.eventually(
                  () -> Files.exists(root.resolve("state/control/tablespace-volume")));
            });
      }

      Files.move(host.dataDir(), root.resolve("by-hand"));
      follow(host, primary, agent -> awaitTrouble(agent, disk + " is not mounted"));
      assertThat(disk).isEmptyDirectory();

      try (var _ = mount(disk)) {
        follow(host, primary, TestAgent::streams);
      }
    }
  }

  @Test
  void aCloneEndsBeforeItFillsTheDisk() throws Exception {
    try (var fixture = new PgFixture();
        var host =
            new TestHost(
                "b", TestPlace.directory("matriarch-clone"), "", "  basebackup: {max-rate: 4M}\n");
        var _ = TestMount.ownerOnly(host.dataDir(), 44)) {
      PgFixture.own(host.dataDir());
      var primary = fixture.primary("a");
      primary.execute("SELECT pg_create_physical_replication_slot('b', true)");

      follow(host, primary, agent -> awaitTrouble(agent, "less than 16 MB were left"));
    }
  }

  static void awaitTrouble(TestAgent agent, String text) throws Exception {
    TestHost.eventually(
        text, () -> agent.view.get().flatMap(it -> it.self().trouble()).orElse("").contains(text));
  }

  private static TestMount mount(Path place) throws Exception {
    var volume = TestMount.ownerOnly(place, 200);
    PgFixture.own(place);
    return volume;
  }

  static void follow(TestHost host, PgFixture.Node primary, ThrowingConsumer<TestAgent> check)
      throws Exception {
    var kit = TestSystem.create();
    try {
      var hub = new TestAgent.Hub(kit);
      var agent = new TestAgent(kit, host, hub);
      hub.ref.tell(new Members.Publish(Statuses.primary(A, primary.endpoint(), 1)));
      var identifier = Optional.of(primary.status().systemIdentifier());
      agent.hears(new LeaseView.Theirs(A, agent.record(1, A, 1, identifier)));
      check.accept(agent);
    } finally {
      kit.shutdownTestKit();
      host.postgres.stop(true);
    }
  }
}
