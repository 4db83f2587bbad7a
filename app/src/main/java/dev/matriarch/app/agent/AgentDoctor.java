package dev.matriarch.app.agent;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.matriarch.app.configuration.AgentFile;
import dev.matriarch.app.doctor.BackupEncryptionChecks;
import dev.matriarch.app.doctor.Check;
import dev.matriarch.app.doctor.ClusterChecks;
import dev.matriarch.app.doctor.ConfigurationFindings;
import dev.matriarch.app.doctor.Finding;
import dev.matriarch.app.doctor.HostChecks;
import dev.matriarch.app.doctor.HostReport;
import dev.matriarch.app.doctor.RepositoryChecks;
import dev.matriarch.app.doctor.RestApiChecks;
import dev.matriarch.app.doctor.RevocationChecks;
import dev.matriarch.app.doctor.ServerTlsChecks;
import dev.matriarch.app.doctor.SizingChecks;
import dev.matriarch.app.doctor.TimedChecks;
import dev.matriarch.app.tls.AgentTls;
import dev.matriarch.app.tls.Expiry;
import dev.matriarch.app.version.BuildVersion;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.config.settings.ReloadedSettings;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.http.exchange.Identity;
import dev.matriarch.http.exchange.Json;
import dev.matriarch.http.status.Overview;
import dev.matriarch.postgres.HostResources;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.StartCheck;
import dev.matriarch.postgres.conf.HostSizing;
import dev.matriarch.postgres.os.BackgroundTask;
import dev.matriarch.postgres.os.HostClock;
import dev.matriarch.postgres.process.RunningPostmaster;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.ClusterVersion;
import dev.matriarch.protocol.status.NodeView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code POST /doctor}: the agent checks its host, as its own user and from its own network. */
final class AgentDoctor {
  private static final Logger LOG = LoggerFactory.getLogger(AgentDoctor.class);

  /** Also covers reading the configuration. */
  private static final Duration LIMIT = TimedChecks.LIMIT.plusSeconds(10);

  private final TimedChecks checks = new TimedChecks(TimedChecks.LIMIT);
  private final MemberFile file;
  private final Optional<AgentTls> tls;
  private final Supplier<Optional<NodeView>> view;
  private final Supplier<DynamicSettings> dynamic;
  private final Path guardian;

  @GuardedBy("this")
  private Optional<CompletableFuture<Answer>> last = Optional.empty();

  AgentDoctor(
      MemberFile file,
      Optional<AgentTls> tls,
      Supplier<Optional<NodeView>> view,
      Supplier<DynamicSettings> dynamic,
      Path guardian) {
    this.file = file;
    this.tls = tls;
    this.view = view;
    this.dynamic = dynamic;
    this.guardian = guardian;
  }

  /** Returns at once. Requests that overlap share one run, which bounds the agent's load. */
  synchronized CompletionStage<Answer> request() {
    var run =
        last.filter(it -> !it.isDone())
            .orElseGet(() ->
                CompletableFuture.supplyAsync(
                        () -> Answer.json(200, report().json()), BackgroundTask.executor("doctor"))
                    .exceptionally(failure -> {
                      LOG.warn("could not check the host", failure);
                      return Answer.text(500, "could not check the host: " + failure.getMessage());
                    }));
    last = Optional.of(run);
    var unfinished =
        TimedChecks.unfinished(Check.AGENT, "the host", LIMIT).about(file.get().name().value());
    return run.copy()
        .completeOnTimeout(
            Answer.json(200, HostReport.of(List.of(unfinished)).json()),
            LIMIT.toSeconds(),
            TimeUnit.SECONDS);
  }

  private HostReport report() {
    var overview = view.get().map(this::overview);
    var withServer = view.get().filter(_ -> file.get().postgresql().isPresent());
    var restart = checks.start(Check.RESTART, "a restart", () -> restart().stream().toList());
    var repository =
        checks.start(
            Check.ARCHIVE,
            "the backup repository",
            () -> withServer.flatMap(it -> RepositoryChecks.of(host(), it)).stream().toList());
    var encryption =
        checks.start(
            Check.SECURITY,
            "the encryption",
            () -> withServer.map(this::encryption).orElse(List.of()));
    var own = new ArrayList<>(ConfigurationFindings.of(file.source()));
    var report = HostReport.of(List.of());
    var ledger =
        tls.flatMap(it -> view.get().map(known -> new RevocationChecks(file.get(), it, known)));
    if (AgentFile.read(file.source()) instanceof AgentFile.Usable next) {
      var members = overview.map(Overview::membersIn).orElse(List.of());
      var credentials = next.tls().map(AgentTls::credentials);
      report =
          new HostChecks(
                  file.source().path(),
                  next.settings(),
                  credentials,
                  dynamic.get(),
                  members,
                  view.get().flatMap(ClusterVersion::major))
              .inAgent(checks, tls.isPresent());
      own.addAll(notInEffect(next));
      ledger.flatMap(it -> credentials.map(it::ofMember)).ifPresent(own::addAll);
    } else {
      own.add(
          Check.AGENT.unknown(
              "the host was not checked: its configuration is invalid", "Correct it first."));
    }
    own.addAll(restart.get());
    own.addAll(repository.get());
    return report
        .and(ledger.map(RevocationChecks::ofCluster).orElse(List.of()))
        .and(encryption.get())
        .and(own.stream().map(it -> it.about(file.get().name().value())).toList())
        .and(RestApiChecks.of(file.get(), dynamic.get()))
        .and(
            file
                .get()
                .postgresql()
                .flatMap(_ -> SizingChecks.of(new HostSizing(file.get(), dynamic.get())))
                .stream()
                .toList())
        .and(overview.map(it -> ClusterChecks.concerns(it.path("wellbeing"))).orElse(List.of()));
  }

  private List<Finding> encryption(NodeView known) {
    var findings = new ArrayList<>(new ServerTlsChecks(host(), known).run());
    findings.addAll(new BackupEncryptionChecks(known).run());
    return findings;
  }

  private JsonNode overview(NodeView known) {
    var identity = new Identity(BuildVersion.current(), file.get().scope(), file.get().name());
    var now = HostClock.now();
    try {
      return PlainJson.MAPPER.readTree(Json.write(Overview.of(identity, known, now)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reports changes on disk that the agent has not loaded. The other checks see only the files. */
  private List<Finding> notInEffect(AgentFile.Usable next) {
    var findings = new ArrayList<Finding>();
    var reloaded = ReloadedSettings.of(file.asLoaded(), next.settings());
    var switchesTls = next.tls().isPresent() != tls.isPresent();
    for (var key : reloaded.needRestart()) {
      findings.add(
          Check.CONFIGURATION.warning(
              key + " has changed in the file, and takes effect when the agent restarts",
              "Run `matriarch %s`, or undo the change."
                  .formatted(switchesTls ? "apply-tls" : "restart-agent")));
    }
    if (!reloaded.inForce().equals(file.asLoaded())) {
      findings.add(
          Check.CONFIGURATION.warning(
              "the configuration file has changed since the agent loaded it",
              "Run `matriarch reload`."));
    }
    var hasNewAgentFiles =
        !reloaded.needRestart().contains("cluster.tls")
            && !next.tls().map(AgentTls::credentials).equals(tls.map(AgentTls::credentials));
    if (hasNewAgentFiles || !Expiry.of(next.settings().restApi()).equals(file.restExpiries())) {
      findings.add(
          Check.CERTIFICATES.warning(
              "the agent has not loaded the current certificate files", "Run `matriarch reload`."));
    }
    return findings;
  }

  private Optional<Finding> restart() {
    return file.get()
        .postgresql()
        .filter(it -> RunningPostmaster.find(it.dataDir()).isPresent())
        .map(_ -> trialStart());
  }

  private Finding trialStart() {
    try {
      return new StartCheck(host())
          .tryRestart(dynamic.get())
          .map(why ->
              Check.RESTART.error(
                  "PostgreSQL would fail to restart: " + why,
                  "Correct that before the next restart or failover."))
          .orElseGet(() -> Check.RESTART.ok("a trial start of PostgreSQL found no problem"));
    } catch (IOException e) {
      return Check.RESTART.unknown(
          String.valueOf(e.getMessage()), "Correct that, and run this command again.");
    }
  }

  private PostgresHost host() {
    return new PostgresHost(file, HostResources.of(file, guardian));
  }
}
