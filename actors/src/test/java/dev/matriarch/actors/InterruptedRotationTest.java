package dev.matriarch.actors;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.actors.link.Peers;
import dev.matriarch.actors.password.LocalPasswords;
import dev.matriarch.actors.password.RotationStore;
import dev.matriarch.actors.password.RotationWatch;
import dev.matriarch.config.SettingsLoader;
import dev.matriarch.config.SettingsResult;
import dev.matriarch.config.settings.AgentSettings;
import dev.matriarch.postgres.condition.Problems;
import dev.matriarch.protocol.explain.Members;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.password.Account;
import dev.matriarch.protocol.password.Rotation;
import dev.matriarch.protocol.password.RotationRequest;
import dev.matriarch.protocol.password.Rotations;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InterruptedRotationTest {
  private static final String FILE =
      """
      scope: main
      name: b
      restapi: {listen: '127.0.0.1:8008', authentication: {username: admin, password: old}}
      cluster:
        data_dir: FOLDER
        members: {a: '127.0.0.1:7401', b: '127.0.0.1:7402'}
        tls: {certfile: FOLDER/pem, keyfile: FOLDER/pem, cafile: FOLDER/pem}
      """;

  private static AgentSettings settings(Path folder) throws IOException {
    Files.writeString(folder.resolve("pem"), "");
    return ((SettingsResult.Loaded) SettingsLoader.parse(FILE.replace("FOLDER", folder.toString())))
        .settings();
  }

  @Test
  void theRequestEndsWithTheLeader(@TempDir Path folder) throws IOException {
    var kit = TestSystem.create();
    try {
      var settings = settings(folder);
      var view = new AtomicReference<>(Optional.of(Members.healthy().view()));
      var local =
          new LocalPasswords(
              () -> settings, new RotationStore(folder, _ -> {}), Optional.empty(), view::get);
      var leader = kit.<Passwords.Command>createTestProbe();
      var answers = kit.<OperatorAnswer>createTestProbe();
      kit.spawn(
              Passwords.create(
                  local,
                  Optional.empty(),
                  Peers.of(Map.of(Members.A, leader.ref())),
                  new Problems()))
          .tell(
              new Passwords.Rotate(
                  new RotationRequest(List.of(Account.RESTAPI), Optional.empty()), answers.ref()));
      leader.expectMessageClass(Passwords.Forwarded.class, Duration.ofMinutes(1));
      view.set(Optional.of(Members.healthy().leader(Optional.empty()).view()));
      assertThat(answers.receiveMessage(Duration.ofMinutes(1)).toString())
          .contains("the leader was lost");
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void aStalledRotationIsACondition(@TempDir Path folder) throws IOException {
    var problems = new Problems();
    var watch = new RotationWatch(problems);
    var begun =
        new Rotations(Map.of(Account.RESTAPI, Rotation.after(Optional.empty(), 1, "old", "new")));
    watch.look(settings(folder), begun, Duration.ofSeconds(100));
    assertThat(problems.all()).isEmpty();
    watch.look(settings(folder), begun, Duration.ofSeconds(125));
    assertThat(problems.all().getFirst().text()).contains("matriarch password rotate restapi");
  }
}
