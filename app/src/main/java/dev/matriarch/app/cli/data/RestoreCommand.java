package dev.matriarch.app.cli.data;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ClusterName;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.protocol.operator.request.DumpRequest;
import dev.matriarch.protocol.operator.request.RestoreTarget;
import dev.matriarch.protocol.response.ClusterReport.Member;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code restore}: a member's agent does the work, and this command follows it. */
@Command(
    name = "restore",
    description = {
      "Restore the cluster, a database or a table to a point in time.",
      "One member recovers a backup beside the running cluster. You can query the result, or get"
          + " tables or a database from it with --dump. The cluster's data is replaced only with"
          + " --replace-data. Without options, the command follows the current restore."
    })
public final class RestoreCommand extends ChangeCommand {
  @Option(
      names = "--to",
      paramLabel = "TARGET",
      description =
          "Begin a restore to this target: a time such as '2027-03-14 02:00:00+01', an LSN such as"
              + " 0/3000148, point:NAME for a restore point, or latest for the whole WAL archive.")
  private Optional<String> to = Optional.empty();

  @Option(
      names = "--on",
      paramLabel = "MEMBER",
      description =
          "The member that restores. The default is the leader, because the member becomes the"
              + " leader if its copy replaces the data. With --dump it is a standby with room.")
  private Optional<String> on = Optional.empty();

  @Mixin private final DumpOptions dump = new DumpOptions();

  @Option(
      names = "--replace-data",
      description =
          "Replace the cluster's data with the restored data; every later commit is lost. With"
              + " --to, do so after restoring.")
  private boolean replaces;

  @Option(
      names = "--stop-at-hole",
      description = "With --to: accept the loss of all commits after a missing WAL segment.")
  private boolean stopsAtHole;

  @Option(
      names = "--allow-damaged",
      description = "With --to: also use a backup that has pages with invalid checksums.")
  private boolean allowsDamage;

  @Option(
      names = "--list-drops",
      description =
          "List the recent commits that dropped or truncated a table, or dropped a database, each"
              + " with the target that still has the data.")
  private boolean listsDrops;

  @Option(
      names = "--hours",
      paramLabel = "N",
      description = "With --list-drops: search this many hours back (default: 24).")
  private Optional<Integer> hours = Optional.empty();

  @Option(names = "--abort", description = "End the restore or dump, and delete the restored data.")
  private boolean aborts;

  @Option(names = "--finish", description = "Delete the data that restores have replaced.")
  private boolean finishes;

  @Mixin private final Consent consent = new Consent();
  @Mixin private final ResultOption result = new ResultOption();
  @Mixin private final ClusterName clusterName = new ClusterName();

  @Option(
      names = "--ignore-unreachable",
      description = "Replace the data although members are unreachable.")
  private boolean ignoresUnreachable;

  @Override
  public Integer call() {
    if (Stream.of(to.isPresent() || replaces, aborts, finishes).filter(it -> it).count() > 1) {
      throw new ParameterException(
          spec.commandLine(),
          "of --to, --replace-data, --abort and --finish, only the first two can be combined");
    }
    if (listsDrops && (to.isPresent() || replaces || aborts || finishes || dump.isGiven())) {
      throw new ParameterException(
          spec.commandLine(),
          "--list-drops only lists. Run it without --to and the other actions.");
    }
    if (hours.isPresent() && (!listsDrops || hours.get() < 1)) {
      throw new ParameterException(
          spec.commandLine(), "--hours requires --list-drops, and a number of at least 1");
    }
    var target = to.map(this::target);
    if (stopsAtHole && target.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "--stop-at-hole requires --to");
    }
    if (allowsDamage && target.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "--allow-damaged requires --to");
    }
    if (dump.isGiven() && (replaces || finishes || ignoresUnreachable)) {
      throw new ParameterException(
          spec.commandLine(),
          "--dump replaces no data, so it cannot be combined with --replace-data, --finish or"
              + " --ignore-unreachable");
    }
    var mistake = dump.mistake(target.isPresent());
    if (mistake.isPresent()) {
      throw new ParameterException(spec.commandLine(), mistake.get());
    }

    try (var agents = agents()) {
      var client = new RestoreClient(new StepClient(agents, "/restore"), result);
      var cluster = TargetCluster.cluster(agents, clusterName.scopes());
      var named = on.map(it -> AcceptDataCommand.member(cluster, it));
      var dumps = new DumpClient(new StepClient(agents, "/dump"), result, cluster);
      var flow = new RestoreFlow(client, cluster, consent, replaces, ignoresUnreachable);
      if (listsDrops) {
        var member = named.orElseGet(() -> DropListing.searcher(cluster));
        client.archive(cluster);
        new DropListing(agents, result).print(member, Duration.ofHours(hours.orElse(24)));
      } else if (target.isPresent() && dump.isGiven()) {
        var request =
            new DumpRequest.Begin(
                target.get(), stopsAtHole, allowsDamage, dump.database(), dump.tables());
        dumps.run(request, named, () -> client.archive(cluster));
      } else if (target.isPresent()) {
        flow.begin(named, target.get(), stopsAtHole, allowsDamage);
      } else if (finishes) {
        var members = named.map(List::of).orElseGet(() -> StepClient.withData(cluster));
        client
            .steps()
            .finish(
                members,
                "These directories have the data that a restore has replaced:",
                consent,
                result);
      } else {
        resume(flow, dumps, named);
      }
    }
    return 0;
  }

  /** Without --dump, an unfinished restore comes before an unfinished dump. */
  private void resume(RestoreFlow flow, DumpClient dumps, Optional<Member> named) {
    var client = flow.client();
    var cluster = flow.cluster();
    var owner =
        dump.isGiven()
            ? Optional.<Member>empty()
            : named
                .or(() -> client.owner(cluster))
                .filter(it -> {
                  var status = client.status(it);
                  return status.exists() && !(aborts && status.isDone());
                });
    var last =
        replaces || owner.filter(it -> !client.status(it).isDone()).isPresent()
            ? Optional.<DumpClient.Dump>empty()
            : dumps.last(named).filter(it -> dump.isGiven() || it.status().hasCopy());
    var subject = dump.isGiven() ? "dump" : "restore";
    if (last.isPresent() && aborts) {
      dumps.abort(last.get());
    } else if (last.isPresent()) {
      dumps.follow(last.get().owner());
    } else if (owner.isPresent() && aborts) {
      flow.abort(owner.get());
    } else if (owner.isPresent()) {
      flow.proceed(owner.get());
    } else {
      var doubt = named.isPresent() ? Optional.<String>empty() : client.doubt(cluster);
      if (replaces || aborts) {
        throw new CliFailure(
            doubt.orElse("no %s is in progress. Begin one with --to.".formatted(subject)));
      }
      result.print(Map.of());
      result
          .messages()
          .println(
              doubt.map("Warning: "::concat).orElse("No %s is in progress.".formatted(subject)));
    }
  }

  private RestoreTarget target(String text) {
    try {
      return RestoreTarget.parse(text);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), "--to: " + e.getMessage(), e);
    }
  }
}
