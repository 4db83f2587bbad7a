package dev.matriarch.actors.request;

import dev.matriarch.actors.leadership.LeadershipRef;
import dev.matriarch.actors.settings.ClusterTrial;
import dev.matriarch.config.dynamic.DynamicSettingsReader;
import dev.matriarch.config.dynamic.MemberReview;
import dev.matriarch.config.dynamic.ServerTraits;
import dev.matriarch.config.dynamic.SettingsChange;
import dev.matriarch.config.dynamic.SettingsReview;
import dev.matriarch.config.dynamic.SettingsRisks;
import dev.matriarch.config.dynamic.SynchronousKeys;
import dev.matriarch.postgres.PostgresHost;
import dev.matriarch.postgres.os.BlockingWork;
import dev.matriarch.postgres.process.ParameterTrial;
import dev.matriarch.postgres.process.PgVersion;
import dev.matriarch.postgres.process.PostgresInstallation;
import dev.matriarch.protocol.backup.EncryptionRules;
import dev.matriarch.protocol.election.state.ElectionEffect.Verdict;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.operator.LastStandby;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.OperatorAnswer.Result;
import dev.matriarch.protocol.operator.SitePolicy;
import dev.matriarch.protocol.operator.request.ScheduledSwitchover;
import dev.matriarch.protocol.operator.request.SettingsRequest;
import dev.matriarch.protocol.record.ClusterRecord;
import dev.matriarch.protocol.record.RecordChange;
import dev.matriarch.protocol.settings.DynamicSettings;
import dev.matriarch.protocol.status.Ability;
import dev.matriarch.protocol.status.MemberStatus;
import dev.matriarch.protocol.status.NodeView;
import dev.matriarch.routing.pgbouncer.LoginReview;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Scheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates and proposes a change of the dynamic configuration, on the leader or, while there is
 * none, on any member.
 *
 * @param host checks what PostgreSQL would reject; absent on a witness
 * @param view shows a new record shortly after the election has stored it
 */
public record SettingsWork(
    Optional<PostgresHost> host,
    LeadershipRef<?> election,
    Supplier<Optional<NodeView>> view,
    Scheduler scheduler,
    ClusterTrial.Others others) {
  private static final Logger LOG = LoggerFactory.getLogger(SettingsWork.class);

  /** Each further attempt follows a change by another client. */
  private static final int ATTEMPTS_MAX = 16;

  private static final Duration VERDICT_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration VIEW_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration LOOK_EVERY = Duration.ofMillis(5);

  /**
   * Checks and proposes, on another thread.
   *
   * @param reply called once, from that thread
   */
  public void carryOut(
      ClusterRecord record, SettingsRequest request, Consumer<OperatorAnswer> reply) {
    BlockingWork.start(
        "settings",
        () -> attempt(record, request, ATTEMPTS_MAX),
        answer -> {
          LOG.info(
              "request to change the dynamic configuration: {}",
              answer.result() == Result.DONE ? "done" : answer.text());
          reply.accept(answer);
        },
        failure -> {
          LOG.warn("could not change the dynamic configuration", failure);
          reply.accept(new OperatorAnswer(Result.FAILED, failure.toString()));
        });
  }

  private OperatorAnswer attempt(ClusterRecord record, SettingsRequest request, int left) {
    return switch (SettingsChange.of(record.config(), request)) {
      case SettingsChange.Invalid(var why) -> new OperatorAnswer(Result.WRONG, why);
      case SettingsChange.Outdated(var why) -> new OperatorAnswer(Result.BUSY, why);
      case SettingsChange.Proposed proposed -> {
        var members = view.get().map(it -> it.members().values()).orElse(List.of());
        var refused = new ArrayList<>(slotsWithoutDecoding(record, proposed));
        SitePolicy.refusal(
                SynchronousKeys.policy(record.config()), proposed.settings().synchronous(), members)
            .ifPresent(refused::add);
        view.get()
            .ifPresent(it ->
                refused.addAll(
                    refusedForMembers(it, MemberReview.of(record.config(), proposed.config()))));
        host.ifPresent(it -> refused.addAll(refused(it, record.config(), proposed)));
        host.map(it ->
                new LoginReview(
                    it,
                    DynamicSettingsReader.read(record.config()).settings(),
                    proposed.settings()))
            .ifPresent(it -> refused.addAll(it.refusals(members)));
        if (refused.isEmpty()) {
          refused.addAll(
              new ClusterTrial(host, view, others).refusals(record.config(), proposed.config()));
        }
        if (!refused.isEmpty()) {
          yield new OperatorAnswer(Result.WRONG, SettingsChange.Invalid.of(refused).why());
        }
        yield switch (propose(record, proposed)) {
          case Verdict.Chosen _ -> done(record, proposed);
          // The configuration that this one was merged into may have been replaced meanwhile.
          case Verdict.Refused(var reason) ->
              (left > 1 ? awaitOther(record) : Optional.<ClusterRecord>empty())
                  .map(it -> attempt(it, request, left - 1))
                  .orElseGet(
                      () -> new OperatorAnswer(Result.BUSY, "nothing was changed: " + reason));
          case Verdict.Unknown(var reason) ->
              new OperatorAnswer(
                  Result.UNKNOWN,
                  "could not confirm the change. Check the result with `matriarch show-config`."
                      + " Reason: "
                      + reason);
        };
      }
    };
  }

  private List<String> refusedForMembers(NodeView known, MemberReview review) {
    var hosts =
        known.members().values().stream()
            .flatMap(it -> it.postgres().stream())
            .map(Endpoint::host)
            .toList();
    var all =
        new ArrayList<>(
            review.unusableAddresses(
                hosts, host.map(it -> it.settings().listenAddresses()).orElse("*")));
    var hasPgBouncer =
        known.members().values().stream().anyMatch(it -> !it.poolers().orElse(List.of()).isEmpty());
    review.unusablePools(hosts.size(), hasPgBouncer).ifPresent(all::add);
    review.after().maintenance().stream()
        .filter(it -> !review.before().maintenance().contains(it))
        .flatMap(it -> new LastStandby(known, review.after()).ofAbsence(it).stream())
        .findFirst()
        .ifPresent(all::add);
    all.addAll(new VerificationChecks(host, known).refusals(review));
    EncryptionRules.of(known)
        .refusal(review.before().backup(), review.after().backup())
        .ifPresent(all::add);
    for (var member : known.allMembers()) {
      var status = known.statusIfReachable(member);
      int version = status.flatMap(MemberStatus::ability).flatMap(Ability::configVersion).orElse(0);
      review.olderAgent(member.value(), status.isPresent(), version).ifPresent(all::add);
    }
    return all;
  }

  private Verdict propose(ClusterRecord record, SettingsChange.Proposed proposed) {
    var ttlMs = proposed.settings().ttl().toMillis();
    var change = new RecordChange.Configure(proposed.config(), ttlMs, Optional.of(record.config()));
    return election
        .propose(change, VERDICT_TIMEOUT, scheduler)
        .exceptionally(_ -> new Verdict.Unknown("the other members did not respond in time"))
        .toCompletableFuture()
        .join();
  }

  /** Answers once the view has the change, so that the client's next request starts from it. */
  private OperatorAnswer done(ClusterRecord before, SettingsChange.Proposed proposed) {
    if (!proposed.config().equals(before.config())) {
      var _ = awaitOther(before);
    }
    var settings = ScheduledSwitchover.settings(proposed.config());
    SettingsReview.withoutEffect(before.config(), settings, before::usesEtcd).forEach(LOG::warn);
    SettingsRisks.added(before.config(), settings).forEach(LOG::warn);
    return new OperatorAnswer(Result.DONE, SettingsChange.text(settings));
  }

  /** The record once its configuration differs; empty if that does not happen soon. */
  private Optional<ClusterRecord> awaitOther(ClusterRecord before) {
    var until = System.nanoTime() + VIEW_TIMEOUT.toNanos();
    while (true) {
      var other =
          view.get().flatMap(NodeView::record).filter(it -> !it.config().equals(before.config()));
      if (other.isPresent() || System.nanoTime() - until >= 0) {
        return other;
      }
      LockSupport.parkNanos(LOOK_EVERY.toNanos());
    }
  }

  /** Before 19, a logical slot needs {@code wal_level = logical}, or PostgreSQL does not start. */
  private List<String> slotsWithoutDecoding(
      ClusterRecord record, SettingsChange.Proposed proposed) {
    var before = DynamicSettingsReader.read(record.config()).settings();
    if (decodes(proposed.settings()) || decodesOnDemand()) {
      return List.of();
    }
    return proposed.settings().slots().logical().keySet().stream()
        .filter(it -> decodes(before) || !before.slots().logical().containsKey(it))
        .map(it ->
            "slots.%s is not accepted: a logical slot requires postgresql.parameters.wal_level: logical before PostgreSQL 19"
                .formatted(it))
        .toList();
  }

  private boolean decodesOnDemand() {
    return host.flatMap(it -> PgVersion.majorOf(it.dataDir()))
        .filter(it -> new ServerTraits(it).decodesOnDemand())
        .isPresent();
  }

  private static boolean decodes(DynamicSettings settings) {
    return "logical".equals(settings.parameters().get("wal_level"));
  }

  private List<String> refused(
      PostgresHost host, Map<String, Object> current, SettingsChange.Proposed proposed) {
    var before = DynamicSettingsReader.read(current).settings();
    var all =
        new ArrayList<>(misplaced(host, SettingsReview.foreignKeys(current, proposed.config())));
    proposed
        .settings()
        .standbyCluster()
        .flatMap(source ->
            view.get()
                .flatMap(it -> new SourceChecks(host, it).refusal(before.standbyCluster(), source)))
        .ifPresent(all::add);
    return all;
  }

  private static List<String> misplaced(PostgresHost host, List<String> keys) {
    if (keys.isEmpty()
        || !(host.resources().tools().find()
            instanceof PostgresInstallation.Search.Found(var tools))) {
      return List.of();
    }
    return new ParameterTrial(tools.binaries())
        .known(keys).stream()
            .map(
                ("%1$s is a PostgreSQL parameter. Set it under postgresql.parameters, or with"
                        + " edit-config -p %1$s=VALUE")
                    ::formatted)
            .toList();
  }
}
