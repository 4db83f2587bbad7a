package dev.matriarch.multijvm.backup;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.matriarch.multijvm.cluster.JvmNode;
import dev.matriarch.multijvm.cluster.PostgresPrograms;
import dev.matriarch.multijvm.cluster.TestCluster;
import dev.matriarch.multijvm.os.Launch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;

/** Agents with the real pgBackRest and a shared repository. */
public abstract class WithPgBackRest {
  /** Files in the shared folder make the command fail, or discard WAL. */
  private static final String ARCHIVE_COMMAND =
      "'test -e $SHARED/discard || { test ! -e $SHARED/down && pgbackrest --stanza=main"
          + " archive-push %p; }'";

  protected TestCluster cluster;
  Path shared;

  protected void configure(String name, int size) throws IOException {
    cluster =
        TestCluster.onLoopback(
            name,
            size,
            TestCluster.quorumMode()
                .with("backup", "{stanza: main}")
                .with("postgresql.parameters.archive_mode", "'on'")
                .with("postgresql.parameters.archive_command", ARCHIVE_COMMAND));
    shared = Files.createDirectory(cluster.folder().resolve("shared"));
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
    for (var node : cluster.nodes()) {
      Files.writeString(
          configuration(node),
          """
          [global]
          repo1-path=%1$s/repo
          lock-path=%1$s/lock-%2$s
          log-level-file=off
          log-level-console=info
          compress-type=lz4
          start-fast=y
          # A backup that waits for the archive must not end by itself.
          archive-timeout=600
          [main]
          pg1-path=%3$s
          pg1-socket-path=%4$s
          pg1-port=%5$s
          pg1-user=postgres
          """
              .formatted(
                  shared,
                  node.name(),
                  node.dataDir(),
                  node.folder(),
                  node.place().postgres().replaceFirst(".*:", "")));
      node.setEnvironment("PGBACKREST_CONFIG", configuration(node).toString());
      node.setEnvironment("SHARED", shared.toString());
      node.edit("local all all peer", "local all all scram-sha-256");
    }
    assumeKnownVersion();
  }

  @AfterEach
  protected void end() {
    cluster.close();
  }

  /** Debian's pgBackRest does not know the PostgreSQL versions that came after it. */
  private void assumeKnownVersion() throws IOException {
    var other = shared.resolve("other");
    var programs = PostgresPrograms.usual().folder();
    asOwner(programs.resolve("initdb").toString(), "--no-sync", "--pgdata=" + other).require();
    var trial =
        stanzaCreate(cluster.nodes().getFirst(), other, "--repo1-path=" + shared.resolve("trial"))
            .run();
    assumeTrue(!trial.contains("unexpected control version"), trial);
  }

  protected void createStanza(JvmNode node, Path data) {
    stanzaCreate(node, data).require();
  }

  private Launch stanzaCreate(JvmNode node, Path data, String... more) {
    var words =
        new ArrayList<>(
            List.of("pgbackrest", "--stanza=main", "--no-online", "--pg1-path=" + data));
    words.addAll(List.of(more));
    words.add("stanza-create");
    return asOwner(words.toArray(String[]::new))
        .with(Map.of("PGBACKREST_CONFIG", configuration(node).toString()));
  }

  Launch asOwner(String... command) {
    var words = new ArrayList<>(List.of(command));
    if (System.getProperty("user.name").equals("root")) {
      words.addAll(0, List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"));
    }
    return new Launch(words).from(shared);
  }

  Path configuration(JvmNode node) {
    return shared.resolve(node.name() + ".conf");
  }

  void await(String what, BooleanSupplier condition) {
    cluster.await(what, TestCluster.TIMEOUT, condition);
  }
}
