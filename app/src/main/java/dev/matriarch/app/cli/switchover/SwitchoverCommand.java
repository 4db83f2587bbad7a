package dev.matriarch.app.cli.switchover;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.ScheduleOption;
import dev.matriarch.protocol.mode.Request;
import dev.matriarch.protocol.response.ClusterReport;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code switchover}: changes the leader without data loss. */
@Command(name = "switchover", description = "Switch over to another member without data loss.")
public final class SwitchoverCommand extends ChangeCommand {

  @Mixin private final ScheduleOption schedule = new ScheduleOption();
  @Mixin private final Consent consent = new Consent();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Option(
      names = {"--leader", "--primary"},
      paramLabel = "MEMBER",
      description = "The current leader.")
  private Optional<String> leader = Optional.empty();

  /** The name of {@code --leader} in Patroni 3. */
  @Option(names = "--master", hidden = true)
  private Optional<String> master = Optional.empty();

  @Option(
      names = "--candidate",
      paramLabel = "MEMBER",
      description = "The member to promote (default: the best candidate).")
  private Optional<String> candidate = Optional.empty();

  @Option(
      names = "--site",
      paramLabel = "SITE",
      description = "Promote the best candidate on this site.")
  private Optional<String> site = Optional.empty();

  @Override
  public Integer call() {
    var given = dialect().isPatroni() ? Optional.<String>empty() : schedule.at();
    var question = "When should the switchover take place (e.g. %s ) ";
    Function<ClusterReport, Optional<String>> later =
        cluster ->
            dialect().isPatroni()
                ? schedule.asked(
                    Request.SCHEDULE_SWITCHOVER, question, consent.isForced(), cluster, out())
                : given;
    try (var agents = agents()) {
      new SwitchoverDialog(SwitchoverDialog.Action.SWITCHOVER, agents, dialect(), out(), consent)
          .run(clusterName.scopes(), leader.or(() -> master), candidate, site, later, false);
    }
    return 0;
  }
}
