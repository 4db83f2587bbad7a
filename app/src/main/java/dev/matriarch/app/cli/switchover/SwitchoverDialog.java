package dev.matriarch.app.cli.switchover;

import dev.matriarch.app.cli.restart.SlowSwitchover;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Connection;
import dev.matriarch.app.client.Consent;
import dev.matriarch.app.client.Dialect;
import dev.matriarch.app.client.Prompt;
import dev.matriarch.app.client.TargetCluster;
import dev.matriarch.app.table.MemberListing;
import dev.matriarch.protocol.backup.ArchivedCommits;
import dev.matriarch.protocol.condition.ConditionCode;
import dev.matriarch.protocol.operator.SwitchoverPolicy;
import dev.matriarch.protocol.operator.request.SwitchoverRequest.Kind;
import dev.matriarch.protocol.response.ArchiveEnd;
import dev.matriarch.protocol.response.ClusterReport;
import java.io.PrintWriter;
import java.net.URI;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * What {@code switchover} and {@code failover} share: the prompts, the request, and the member list
 * before and after.
 */
record SwitchoverDialog(
    Action action, AgentClient agents, Dialect dialect, PrintWriter out, Consent consent) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSS", Locale.ROOT);

  enum Action {
    SWITCHOVER,
    FAILOVER;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Prompts for missing arguments, sends the request, and prints the result.
   *
   * @param time supplies the scheduled time in ISO 8601, or empty for now; it may prompt
   * @throws CliFailure if the request is aborted or fails
   */
  void run(
      List<String> scopes,
      Optional<String> leader,
      Optional<String> candidate,
      Optional<String> site,
      Function<ClusterReport, Optional<String>> time,
      boolean skipsFetch) {
    if (candidate.isPresent() && site.isPresent()) {
      throw new CliFailure("--candidate and --site are mutually exclusive options");
    }
    var cluster = TargetCluster.cluster(agents, scopes);
    out.println("Current cluster topology");
    MemberListing.print(cluster, dialect, out);
    var leading = cluster.leader();
    var present = leading.map(ClusterReport.Member::name);
    var body = new LinkedHashMap<String, Object>();
    if (skipsFetch) {
      body.put("no_fetch", true);
    }
    if (action == Action.SWITCHOVER) {
      body.put("leader", leader(cluster, leader, present));
    }
    var chosen = candidate(cluster, candidate, site, present);
    site.filter(_ -> chosen.isEmpty()).ifPresent(it -> body.put("site", it));
    chosen.ifPresent(it -> body.put("candidate", it));
    var later = time.apply(cluster);
    later.ifPresent(it -> body.put("scheduled_at", it));
    if (present.isPresent() && !dialect.isPatroni()) {
      warnOfArchiveGap(cluster, present.get(), chosen);
    }
    if (present.isEmpty() && !dialect.isPatroni()) {
      chosen
          .flatMap(cluster::member)
          .filter(it -> !it.isUnreachable())
          .flatMap(it -> archivedCommits(cluster, it, skipsFetch))
          .ifPresent(out::println);
    }
    if (action == Action.SWITCHOVER) {
      leading.ifPresent(it -> SwitchoverLosses.print(agents, it, out));
    }
    confirm(cluster, present, chosen, later);
    var executor =
        leading
            .or(() -> chosen.flatMap(cluster::member))
            .flatMap(ClusterReport.Member::knownApiUrl)
            .map(Connection::address);
    if (!send(executor, present, chosen, body)) {
      return;
    }
    var after = TargetCluster.cluster(agents, scopes);
    // Without a former leader that rejoins, a lack of redundancy would not pass by itself.
    var former = present.flatMap(after::member).filter(it -> !it.isUnreachable());
    if (dialect.isPatroni() || later.isPresent() || former.isEmpty()) {
      MemberListing.print(after, dialect, out);
      return;
    }
    MemberListing.printAfterPromotion(after, out);
    if (!after.pause() && !former.get().leads() && !former.get().replicates()) {
      out.printf(
          " %s is rejoining as a standby. `matriarch list` shows the progress.%n",
          former.get().name());
    }
  }

  private boolean send(
      Optional<URI> executor,
      Optional<String> leader,
      Optional<String> candidate,
      Map<String, Object> body) {
    Supplier<AgentClient.Reply> request = () -> agents.post(executor, "/" + action, body);
    var reply =
        action == Action.SWITCHOVER && !dialect.isPatroni()
            ? new PrewarmProgress(agents, candidate, out).during(request)
            : request.get();
    if (!dialect.isPatroni()) {
      var kind = action == Action.SWITCHOVER ? Kind.SWITCHOVER : Kind.FAILOVER;
      executor.ifPresent(agents::prefer);
      reply = new SlowSwitchover(agents, kind, leader, out).outcome(reply, candidate);
    }
    if (reply.status() != 200 && reply.status() != 202) {
      var title = action == Action.SWITCHOVER ? "Switchover" : "Failover";
      var failure = "%s failed, details: %d, %s".formatted(title, reply.status(), reply.text());
      if (!dialect.isPatroni()) {
        throw new CliFailure(failure);
      }
      out.println(failure);
      return false;
    }
    out.println(
        "%s %s".formatted(LocalDateTime.now(ZoneId.systemDefault()).format(TIME), reply.text()));
    return true;
  }

  private String leader(ClusterReport cluster, Optional<String> named, Optional<String> present) {
    if (present.isEmpty()) {
      throw new CliFailure("This cluster has no leader");
    }
    var leader =
        named.orElseGet(() ->
            consent.isForced() ? present.get() : new Prompt(out).text("Primary", present.get()));
    if (!leader.equals(present.get())) {
      throw new CliFailure(
          "Member %s is not the leader of cluster %s".formatted(leader, cluster.scope()));
    }
    return leader;
  }

  private Optional<String> candidate(
      ClusterReport cluster,
      Optional<String> named,
      Optional<String> site,
      Optional<String> leader) {
    var names =
        cluster.members().stream()
            .filter(it -> site.isEmpty() || it.site().equals(site))
            .filter(ClusterReport.Member::mayBePromoted)
            .map(ClusterReport.Member::name)
            .sorted()
            .toList();
    if (names.isEmpty()) {
      throw new CliFailure(
          "No candidates found to %s to%s"
              .formatted(action, site.map(" in site "::concat).orElse("")));
    }
    var shown = names.stream().map("'%s'"::formatted).toList();
    var chosen =
        named
            .or(() ->
                consent.isForced()
                    ? Optional.empty()
                    : Optional.of(new Prompt(out).text("Candidate " + shown, "")))
            .filter(it -> !it.isEmpty());
    if (chosen.isEmpty() && action == Action.FAILOVER) {
      throw new CliFailure("Failover could be performed only to a specific candidate");
    }
    if (chosen.isPresent() && chosen.equals(leader)) {
      throw new CliFailure(
          "Member %s is already the leader of cluster %s".formatted(chosen.get(), cluster.scope()));
    }
    if (chosen.flatMap(cluster::member).filter(ClusterReport.Member::isWitness).isPresent()) {
      throw new CliFailure(
          "%s is a witness, which does not run PostgreSQL. Candidates: %s."
              .formatted(chosen.get(), String.join(", ", names)));
    }
    if (chosen.filter(it -> !names.contains(it)).isPresent()) {
      throw new CliFailure(
          "Member %s does not exist in %scluster %s or is tagged as nofailover"
              .formatted(
                  chosen.get(), site.map("site %s of "::formatted).orElse(""), cluster.scope()));
    }
    return chosen;
  }

  /** Without a named candidate, the leader may choose any of them. */
  private void warnOfArchiveGap(ClusterReport cluster, String leader, Optional<String> candidate) {
    cluster.conditions().orElse(List.of()).stream()
        .filter(it -> it.code().equals(ConditionCode.UNARCHIVED_WAL_MISSING.text()))
        .flatMap(it -> it.member().stream())
        .filter(it -> it.equals(candidate.orElse(it)))
        .forEach(it ->
            out.printf(
                "Warning: %s. Let the archive catch up before you promote %s.%n",
                SwitchoverPolicy.archiveWarning(it, leader), it));
  }

  /** The warning of a failover without a leader. */
  private Optional<String> archivedCommits(
      ClusterReport cluster, ClusterReport.Member candidate, boolean skipsFetch) {
    var name = candidate.name();
    try {
      var reply =
          agents.post(
              AgentClient.addressOf(candidate),
              "/check-archive",
              Map.of(),
              ArchivedCommits.TIMEOUT);
      if (reply.status() != 200) {
        return Optional.of(ArchivedCommits.doubt(name, reply.text()))
            .filter(_ -> !reply.isUnknownRequest());
      }
      var promotedAt = ArchivedCommits.promotedAt(cluster, name, skipsFetch);
      return reply
          .as(ArchiveEnd.class)
          .position()
          .flatMap(it -> ArchivedCommits.warning(name, promotedAt, it));
    } catch (CliFailure _) {
      return Optional.of(
          ArchivedCommits.doubt(
              name, "no answer within %d s".formatted(ArchivedCommits.TIMEOUT.toSeconds())));
    }
  }

  private void confirm(
      ClusterReport cluster,
      Optional<String> leader,
      Optional<String> candidate,
      Optional<String> later) {

    if (action == Action.FAILOVER && isAsynchronousBesideOthers(cluster, candidate)) {
      require(
          "Are you sure you want to failover to the asynchronous node %s?"
              .formatted(candidate.orElse("-")));
    }
    require(
        "Are you sure you want to %s cluster %s%s%s?"
            .formatted(
                later.isPresent() && dialect.isPatroni() ? "schedule switchover of" : action,
                cluster.scope(),
                later.map(" at %s"::formatted).orElse(""),
                leader.map(", demoting current leader %s"::formatted).orElse("")));
  }

  private void require(String question) {
    consent.require(question, "Aborting " + action, out);
  }

  private static boolean isAsynchronousBesideOthers(
      ClusterReport cluster, Optional<String> candidate) {
    return cluster.members().stream().anyMatch(ClusterReport.Member::isSynchronous)
        && candidate.flatMap(cluster::member).filter(ClusterReport.Member::isSynchronous).isEmpty();
  }
}
