package dev.matriarch.upgrade;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.postgres.Remains;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.file.MemberSlotsFile;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.ControlData;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.protocol.sync.StandbyNames;
import java.nio.file.Files;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class KeptDataTest {
  @Test
  void theDataOfAStandbyGetsTheConfiguredPasswordsAndLosesOnlyObsoleteSlots() throws Exception {
    // With such segments, PostgreSQL does not start with the default min_wal_size.
    var initdb = "initdb: [{wal-segsize: 64}]";
    try (var host = new TestHost("a", TestPlace.directory("matriarch-actors"), "", initdb, "")) {
      var postgres = host.postgres;
      LongSupplier deadline = () -> HostClock.bootMillis() + 600_000;
      assertDone(postgres.initialise(host.dynamic(), deadline, _ -> {}));
      host.execute("CREATE TABLE t AS SELECT 1 AS n");
      host.execute(
          "SELECT pg_create_physical_replication_slot(unnest('{member,removed,users}'::name[]))");
      var slots = new MemberSlotsFile(postgres.resources().guardian().controlDir());
      slots.note(Set.of("member", "removed"));
      var replication = host.settings().replication();
      host.execute(
          "ALTER ROLE postgres PASSWORD 'old'; ALTER ROLE %s PASSWORD NULL"
              .formatted(replication.username()));
      assertThatThrownBy(() -> host.query("SELECT 1")).hasMessageContaining("password");
      assertDone(postgres.stop(false));
      assertDone(postgres.startStandby(host.dynamic(), Optional.empty(), _ -> {}));
      assertDone(postgres.stop(false));
      assertDone(new Remains(host.dataDir()).replace(postgres.ownDirectories()));
      slots.note(Set.of("member"));
      var kept = postgres.ownDirectories().beside(host.dataDir()).getLast();
      var major = PgVersion.majorOf(kept).orElseThrow();
      var before = Programs.of(postgres, major).control(kept);

      new KeptData(postgres, major).prepare(kept);

      var after = Programs.of(postgres, major).control(kept);
      assertThat(after.state()).isEqualTo(ControlData.State.SHUT_DOWN);
      assertThat(after.limits()).isEqualTo(before.limits());
      Files.move(kept, host.dataDir());
      assertDone(postgres.startPrimary(host.dynamic(), StandbyNames.NONE, deadline, _ -> {}));
      assertThat(host.query("SELECT n FROM t")).isEqualTo("1");
      assertThat(host.query("SELECT count(rolpassword) FROM pg_authid")).isEqualTo("2");
      assertThat(host.dataDir().resolve("pg_replslot").toFile().list())
          .containsExactlyInAnyOrder("member", "users");
    }
  }
}
