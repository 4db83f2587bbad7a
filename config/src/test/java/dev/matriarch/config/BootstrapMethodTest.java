package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.settings.BootstrapMethod;
import dev.matriarch.config.settings.BootstrapMethod.Recovery;
import dev.matriarch.config.yaml.Problem;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code bootstrap.method}, as files for Patroni have it. */
class BootstrapMethodTest {
  private static String file(String bootstrap) {
    return """
    scope: main
    name: alpha
    restapi: {listen: 10.0.0.1}
    cluster: {members: {alpha: 10.0.0.1}}
    postgresql:
      listen: 10.0.0.1
      data_dir: /nowhere/data
      authentication: {replication: {username: replicator, password: a}}
    bootstrap:
    """
        + bootstrap.indent(2);
  }

  private static BootstrapMethod method(String bootstrap) {
    var loaded = Loading.loaded(SettingsLoader.parse(file(bootstrap)));
    return loaded.settings().bootstrap().method();
  }

  @Test
  void aProgramGetsTheKeysThatAreNotOurs() {
    assertThat(
            method(
                """
                method: clone
                clone:
                  command: /usr/bin/clone 'of it'
                  from: old main
                  recovery_conf:
                    restore_command: cp /archive/%f "%p"
                    recovery_target_time: 2026-03-01 10:00:00+00
                    recovery_target_inclusive: false
                    standby_mode: on
                """))
        .isEqualTo(
            new BootstrapMethod.Command(
                "clone",
                List.of("/usr/bin/clone", "of it"),
                true,
                List.of("--from=old main"),
                new Recovery.Configured(
                    Map.of(
                        "restore_command", "cp /archive/%f \"%p\"",
                        "recovery_target_time", "2026-03-01 10:00:00+00",
                        "recovery_target_inclusive", "off"))));
  }

  @Test
  void theProgramMayLeaveTheRecoveryItself() {
    var text =
        "method: own\nown: {command: /own, no_params: true, keep_existing_recovery_conf: %s}";
    assertThat(method(text.formatted("true")))
        .isEqualTo(
            new BootstrapMethod.Command(
                "own", List.of("/own"), false, List.of(), new Recovery.LeftByCommand()));
    assertThat(((BootstrapMethod.Command) method(text.formatted("false"))).recovery())
        .isEqualTo(new Recovery.WithoutArchive());
  }

  @Test
  void aSectionThatIsNotNamedMakesNothing() {
    assertThat(method("own: {command: /own}")).isEqualTo(new BootstrapMethod.InitDb());
    assertThat(method("method: initdb\nown: {command: /own}"))
        .isEqualTo(new BootstrapMethod.InitDb());
  }

  @Test
  void recoverySettingsThatWouldMissTheTargetAreErrors() {
    var text =
        """
        method: own
        own:
          command: /own
          recovery_conf:
            recovery_target_tim: 2026-03-01 10:00:00+00
            recovery_target_xid: 7
            recovery_target_name: before
            recovery_target_action: pause
        """;
    assertThat(Loading.problems(file(text)))
        .extracting(Problem::format)
        .anyMatch(it -> it.contains("did you mean 'recovery_target_time'?"))
        .anyMatch(it -> it.contains("accepts only one recovery target"))
        .anyMatch(it -> it.contains("Specify promote"))
        .anyMatch(it -> it.contains("restore_command is missing"));
  }
}
