package dev.matriarch.upgrade;

import static dev.matriarch.postgres.PgFixture.assertDone;
import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.PgFixture;
import dev.matriarch.postgres.TestHost;
import dev.matriarch.postgres.TestPlace;
import dev.matriarch.postgres.TestPrograms;
import dev.matriarch.postgres.os.HostClock;
import java.nio.file.Files;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("postgres")
class ScratchClusterTest {
  @Test
  void itStartsWithSegmentsThatAreTooLargeForTheDefaultMinWalSize() throws Exception {
    var initdb = "initdb: [{wal-segsize: 64}]";
    try (var host = new TestHost("a", TestPlace.directory("matriarch"), "", initdb, "")) {
      var lease = HostClock.bootMillis() + 600_000;
      assertDone(host.postgres.initialise(host.dynamic(), () -> lease, _ -> {}));
      var work = Files.createDirectory(host.root().resolve("work"));
      PgFixture.own(work);
      var programs = Programs.of(host.postgres, TestPrograms.TRAITS.major());
      var scratch =
          new ScratchCluster(programs, ServerFacts.of(host.postgres), work.resolve("next"), work);

      scratch.create(Optional.empty());
      scratch.tryWith(new TreeMap<>());

      assertThat(programs.control(scratch.directory()).walSegmentBytes()).isEqualTo(64 << 20);
      assertThat(scratch.log()).content().contains("ready to accept connections");
    }
  }
}
