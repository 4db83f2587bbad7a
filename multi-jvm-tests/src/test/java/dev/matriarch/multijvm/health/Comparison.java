package dev.matriarch.multijvm.health;

import dev.matriarch.multijvm.health.Breakage.Effect;
import dev.matriarch.multijvm.os.Await;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;

/** Compares what clients get with what the health checks, the commands and Prometheus say. */
record Comparison(Scene scene, Prometheus prometheus, Commands commands) {
  static final Duration LIMIT = Duration.ofMinutes(1);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private record Observation(List<MemberView> members, Map<String, List<Complaint>> reports) {
    boolean commits() {
      return members.stream().anyMatch(it -> it.direct().commits());
    }

    @Override
    public String toString() {
      var lines = new ArrayList<String>();
      members.forEach(it -> lines.add(it.toString()));
      reports.forEach((source, all) -> all.forEach(it -> lines.add(source + ": " + it)));
      return String.join("\n", lines).indent(4);
    }
  }

  void awaitGreen() {
    var _ = awaitAgreement(Optional.empty(), Effect.WRITES_RESUME, Instant.now());
  }

  /**
   * Returns the observations that agree.
   *
   * @param cause as in {@link Breakage}
   * @throws AssertionError with all observations, if they still disagree a minute after {@code
   *     since}
   */
  String awaitAgreement(Optional<String> cause, Effect effect, Instant since) {
    var deadline = since.plus(LIMIT);
    while (true) {
      var asked = Instant.now();
      var isLast = asked.isAfter(deadline);
      var reports = new TreeMap<String, List<Complaint>>();
      reports.put("Prometheus", prometheus.alerts(deadline, cause.isEmpty()));
      // Each command starts a JVM, so they run only when all else agrees.
      if (isLast
          || (wrongReports(reports, cause, effect).isEmpty()
              && disagreements(new Observation(members(), reports), cause, effect).isEmpty())) {
        reports.put("list", commands.list(scene.bystander));
        reports.put("doctor", commands.doctor(scene.bystander));
        var seen = new Observation(members(), reports);
        var wrong = disagreements(seen, cause, effect);
        if (wrong.isEmpty() && !isLast) {
          return "    asked after %d s%n%s"
              .formatted(Duration.between(since, asked).toSeconds(), seen);
        } else if (isLast) {
          throw new AssertionError(
              "no agreement in time. " + String.join("; ", wrong) + "\n" + seen);
        }
      }
      Await.pause(PAUSE);
    }
  }

  private List<MemberView> members() {
    try (var threads = Executors.newCachedThreadPool()) {
      var views =
          scene.watched.cluster().nodes().stream()
              .map(it -> CompletableFuture.supplyAsync(() -> MemberView.of(scene, it), threads))
              .toList();
      return views.stream().map(CompletableFuture::join).toList();
    }
  }

  private static List<String> disagreements(
      Observation seen, Optional<String> cause, Effect effect) {
    var wrong = new ArrayList<String>();
    for (var member : seen.members()) {
      if (!effect.keepsChecksPassing()) {
        member.wrongChecks(seen.commits()).forEach(wrong::add);
      }
      if ((effect.keepsChecksPassing() || cause.isEmpty()) && !member.isInRotation()) {
        wrong.add(member.name() + " fails a health check");
      }
      if (cause.isEmpty() && !member.servesFully()) {
        wrong.add(member.name() + " fails its clients");
      }
    }
    if (effect != Effect.CONGESTION && seen.commits() == effect.stopsCommits()) {
      wrong.add(seen.commits() ? "a member still commits" : "no member commits");
    }
    wrong.addAll(wrongReports(seen.reports(), cause, effect));
    return wrong;
  }

  private static List<String> wrongReports(
      Map<String, List<Complaint>> reports, Optional<String> cause, Effect effect) {
    var wrong = new ArrayList<String>();
    var named = cause.map(it -> Pattern.compile(it).asPredicate());
    reports.forEach((source, complaints) -> {
      if (named.isEmpty() && !complaints.isEmpty()) {
        wrong.add(source + " is not green");
      }
      if (named.isPresent() && complaints.stream().map(Complaint::text).noneMatch(named.get())) {
        wrong.add(source + " does not name the cause");
      }
      if (complaints.size() > 1
          && complaints.stream().anyMatch(it -> it.text().startsWith(Prometheus.FAILOVER))) {
        wrong.add("the loss of the leader has more than one alert");
      }
      if (effect.stopsCommits() && complaints.stream().noneMatch(Complaint::isCritical)) {
        wrong.add(source + " does not treat the outage as critical");
      }
    });
    return wrong;
  }
}
