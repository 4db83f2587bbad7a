package dev.matriarch.postgres.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.ReplicaMethod;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Generation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaScriptTest {
  /** Never contacted, because the scripts finish first. */
  private static final Endpoint LEADER = new Endpoint("127.0.0.1", 1);

  @TempDir private Path folder = Path.of("");

  private Optional<Generation> generation = Optional.empty();

  /** Runs the shell script {@code text}, in which {@code DATA} is the data directory. */
  private Outcome make(String text, String more) throws IOException {
    var data = folder.resolve("data");
    var script = folder.resolve("script");
    Files.writeString(script, "#!/bin/sh\n" + text.replace("DATA", data.toString()) + "\n");
    assertThat(script.toFile().setExecutable(true)).isTrue();
    var result =
        SettingsLoader.parse(
            """
            scope: my main
            name: node1
            cluster: {members: {node1: 10.0.0.1}}
            restapi: {listen: 10.0.0.1}
            postgresql:
              listen: 10.0.0.1
              data_dir: %s
              authentication: {replication: {username: repl icator, password: new}}
              create_replica_methods: [own, basebackup]
              own: {command: %s 'of its own', retries: 2%s}
            """
                .formatted(data, script, more));
    assertThat(result).isInstanceOf(SettingsResult.Loaded.class);
    var agent = ((SettingsResult.Loaded) result).settings();
    assertThat(agent.scripts().replicaMethods())
        .hasSize(2)
        .last()
        .isEqualTo(new ReplicaMethod.Copy());
    Files.createDirectories(agent.cluster().dataDir());
    return new ReplicaScript(
            (ReplicaMethod.Script) agent.scripts().replicaMethods().getFirst(),
            Optional.empty(),
            agent.scope(),
            agent.postgresql().orElseThrow(),
            new RebuildMark(folder),
            generation)
        .from(LEADER, Map.of(), new SourceWatch("replica", LEADER, _ -> Optional.empty(), _ -> {}));
  }

  @Test
  void theScriptGetsTheDataDirectoryAndTheLeadersAddress() throws IOException {
    var made = make("printf '%s\\n' \"$@\" \"$PGPASSFILE\" >DATA/PG_VERSION", "");

    assertThat(made).isInstanceOf(Outcome.Done.class);
    assertThat(Files.readAllLines(folder.resolve("data/PG_VERSION")))
        .containsExactly(
            "of its own",
            "--scope=my main",
            "--role=replica",
            "--datadir=" + folder.resolve("data"),
            "--connstring=postgres://repl%20icator@127.0.0.1:1/postgres",
            "--retries=2",
            folder.resolve("data.matriarch/pgpass").toString());
    assertThat(new RebuildMark(folder).isSet()).as("until it was seen consistent").isTrue();
  }

  @Test
  void theScriptGetsThePasswordsInEffect() throws IOException {
    assertThat(make("cp \"$PGPASSFILE\" DATA/PG_VERSION", "")).isInstanceOf(Outcome.Done.class);
    assertThat(folder.resolve("data/PG_VERSION")).hasContent("*:*:*:repl icator:new");
  }

  @Test
  void aScriptWithNoParamsGetsOnlyItsOwnArguments() throws IOException {
    assertThat(make("echo $# >DATA/PG_VERSION", ", no_params: true"))
        .isInstanceOf(Outcome.Done.class);
    assertThat(folder.resolve("data/PG_VERSION")).hasContent("1");
  }

  @Test
  void aBackupOfAnotherGenerationIsRemovedForTheNextMethod() throws IOException {
    generation = Optional.of(new Generation(0xa1, 17, List.of(), 3, List.of(), List.of()));
    var restore = "touch DATA/PG_VERSION; ";
    for (var id : List.of("", "echo 00000000000000b2 >DATA/matriarch.generation")) {
      assertThat(make(restore + id, "").toString()).contains("Failed", "Take a new backup");
      assertThat(folder.resolve("data")).doesNotExist();
    }
    assertThat(make(restore + "echo 00000000000000a1 >DATA/matriarch.generation", ""))
        .isInstanceOf(Outcome.Done.class);
  }

  @Test
  void theFilesOfAFailedScriptAreRemovedForTheNextMethod() throws IOException {
    for (var text : List.of("touch DATA/PG_VERSION; exit 3", "touch DATA/notes")) {
      assertThat(make(text, "")).isInstanceOf(Outcome.Failed.class);
      assertThat(folder.resolve("data")).doesNotExist();
      assertThat(new RebuildMark(folder).isSet()).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"mkdir DATA && cp -a DATA.backup/. DATA", "cp -a DATA.backup DATA"})
  void aScriptMayCreateTheDirectory(String script) throws IOException {
    Files.createFile(Files.createDirectory(folder.resolve("data.backup")).resolve("PG_VERSION"));

    assertThat(make(script, "")).isInstanceOf(Outcome.Done.class);

    assertThat(Files.getPosixFilePermissions(folder.resolve("data")))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void aScriptThatFailsForAnotherReasonRunsOnce() throws IOException {
    assertThat(make("echo ran >>DATA.runs; exit 1", "")).isInstanceOf(Outcome.Failed.class);

    assertThat(folder.resolve("data.runs")).hasContent("ran");
  }
}
