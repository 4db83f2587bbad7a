package dev.matriarch.app.cli.data;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.config.yaml.Quantity;
import dev.matriarch.protocol.operator.request.UpgradeRequest;
import dev.matriarch.protocol.response.UpgradeReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code upgrade}: the agents do the work, and this command follows it. */
@Command(
    name = "upgrade",
    description = {
      "Upgrade the cluster to a later major version of PostgreSQL.",
      "The leader and the standbys are upgraded in one short outage, and one standby keeps the old"
          + " data. Without options, the command follows the current upgrade."
    })
public final class UpgradeCommand extends ChangeCommand {
  @Option(
      names = "--to",
      paramLabel = "VERSION",
      description = "The new major version, such as 17.")
  private Optional<Integer> to = Optional.empty();

  @Option(names = "--check", description = "With --to, only check and rehearse the upgrade.")
  private boolean checksOnly;

  @Option(
      names = "--keep",
      paramLabel = "MEMBER",
      description =
          "The standby that keeps the old data, or none (default: the least fit to lead).")
  private Optional<String> keep = Optional.empty();

  @Option(
      names = "--max-outage",
      paramLabel = "TIME",
      description = "Abort if writes have paused this long, such as 90s or 10min (default: 5min).")
  private Optional<String> maxOutage = Optional.empty();

  @Option(
      names = "--lose-logical",
      description =
          "Accept that PostgreSQL 16 and older lose logical replication slots and the state of"
              + " subscriptions, and that later versions lose slots with unconfirmed changes.")
  private boolean losesLogical;

  @Option(
      names = "--abort",
      description = "End the upgrade, if the members have not agreed on it yet.")
  private boolean aborts;

  @Option(
      names = "--revert",
      description = "Return to the old data. All commits since the upgrade are lost.")
  private boolean reverts;

  @Option(names = "--finish", description = "Delete the old data on all members.")
  private boolean finishes;

  @Mixin private final Consent consent = new Consent();
  @Mixin private final ResultOption result = new ResultOption();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Override
  public Integer call() {
    if (Stream.of(to.isPresent(), aborts, reverts, finishes).filter(it -> it).count() > 1) {
      throw new ParameterException(
          spec.commandLine(), "use only one of --to, --abort, --revert and --finish");
    }
    if (to.isEmpty() && (checksOnly || losesLogical || keep.isPresent() || maxOutage.isPresent())) {
      throw new ParameterException(spec.commandLine(), "name the new version with --to");
    }
    var outageSeconds = maxOutage.map(this::seconds);
    try (var agents = agents()) {
      var cluster = TargetCluster.cluster(agents, clusterName.scopes());
      var client = new UpgradeClient(new StepClient(agents, "/upgrade"), cluster, result);
      if (to.isPresent()) {
        upgrade(client, outageSeconds);
      } else if (finishes) {
        client
            .steps()
            .finish(
                StepClient.withData(client.cluster()),
                "These directories have the data of earlier versions. Without them --revert is not"
                    + " possible:",
                consent,
                result);
      } else if (reverts) {
        revert(client);
      } else if (aborts) {
        abort(client);
      } else {
        client
            .newest()
            .ifPresentOrElse(
                it -> client.report(client.follow(it)),
                () -> {
                  result.print(Map.of());
                  result.messages().println("No upgrade is in progress.");
                });
      }
    }
    return 0;
  }

  private long seconds(String text) {
    long seconds = Quantity.duration(text).map(Duration::toSeconds).orElse(0L);
    if (seconds < 1 || seconds > UpgradeRequest.Options.OUTAGE_SECONDS_MAX) {
      throw new ParameterException(
          spec.commandLine(),
          "--max-outage must be a time between 1s and 24h, such as 90s or 10min");
    }
    return seconds;
  }

  private void upgrade(UpgradeClient client, Optional<Long> outageSeconds) {
    var running =
        client.newest().filter(it -> it.activity().isPresent() && to.equals(Optional.of(it.to())));
    var status = client.follow(running.orElseGet(() -> check(client, outageSeconds)));
    if (!checksOnly && status.step().equals("checked")) {
      client.describe(status);
      consent.require(
          "Are you sure you want to upgrade cluster %s?".formatted(client.cluster().scope()),
          "Aborting, nothing was changed",
          result.messages());
      var begun =
          client.require(
              status.leader(), "confirm", Map.of("id", status.id()), "could not begin the upgrade");
      result.messages().println("The upgrade continues if you interrupt this command.");
      status = client.follow(begun);
    }
    client.report(status);
  }

  private UpgradeReport check(UpgradeClient client, Optional<Long> outageSeconds) {
    var leader =
        client.cluster().leader().orElseThrow(() -> new CliFailure("the cluster has no leader"));
    var body =
        new HashMap<String, Object>(
            Map.of(
                "to",
                to.orElseThrow(),
                "lose_logical",
                losesLogical,
                "confirm",
                consent.isForced() && !checksOnly));
    keep.ifPresent(it -> body.put("keep", it));
    outageSeconds.ifPresent(it -> body.put("max_outage", it));
    return client.require(leader.name(), "check", body, "could not upgrade; nothing was changed");
  }

  private void abort(UpgradeClient client) {
    var status = client.newest().orElseThrow(() -> new CliFailure("no upgrade is in progress"));
    result.print(
        client.follow(
            client.require(status.leader(), "abort", Map.of(), "could not abort the upgrade")));
    result
        .messages()
        .printf(
            "Success: the upgrade is aborted, and the cluster keeps PostgreSQL %s.%n",
            status.from());
  }

  private void revert(UpgradeClient client) {
    var status = client.newest().filter(it -> it.step().equals("reverting"));
    if (status.isEmpty()) {
      var accepted =
          StepClient.withData(client.cluster()).stream()
              .flatMap(it -> client.status(it).stream())
              .filter(it -> it.accepted() && it.kept().isPresent())
              .findFirst()
              .orElseThrow(() ->
                  new CliFailure(
                      "no reachable member has kept the data of the version before an upgrade"));
      var kept = accepted.kept().orElseThrow();
      result
          .messages()
          .printf(
              "%s has the data of PostgreSQL %s. Every commit since the upgrade will be lost, and"
                  + " all sessions end.%n",
              kept, accepted.from());
      consent.require(
          "Are you sure you want to revert cluster %s?".formatted(client.cluster().scope()),
          "Aborting, nothing was changed",
          result.messages());
      status =
          Optional.of(
              client.require(
                  kept,
                  "revert",
                  Map.of("id", accepted.id()),
                  "could not revert; nothing was changed"));
    }
    client.report(client.follow(status.get()));
  }
}
