package dev.matriarch.app.cli.data;

import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.ProgressLines;
import dev.matriarch.app.setup.folder.BackupKeyFile;
import dev.matriarch.app.table.ResultOption;
import dev.matriarch.protocol.operator.request.BackupRequest;
import dev.matriarch.protocol.response.BackupStatus;
import dev.matriarch.protocol.response.ClusterReport;
import dev.matriarch.protocol.response.StartedJob;
import dev.matriarch.protocol.status.text.ProgressText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code backup}: the leader's agent runs pgBackRest, and this command follows the job. */
@Command(
    name = "backup",
    description = {
      "Take a backup with pgBackRest on the leader, or list or test the backups.",
      "A backup or test continues if this command is interrupted. Run the command again to follow"
          + " it."
    })
public final class BackupCommand extends ChangeCommand {
  private static final Duration POLL_EVERY = Duration.ofMillis(500);

  /** How long the job may be missing from the member's status. */
  private static final Duration LOST_AFTER = Duration.ofSeconds(15);

  @Option(
      names = "--type",
      paramLabel = "TYPE",
      description = "full, diff or incr (default: incr, or full for the first backup).")
  private Optional<String> type = Optional.empty();

  @Option(
      names = "--repo",
      paramLabel = "NUMBER",
      description = "The pgBackRest repository to write to (default: the first).")
  private Optional<Integer> repository = Optional.empty();

  @Option(
      names = "--if-leader",
      description = "Do nothing unless this host's member is the leader; for timers and cron.")
  private boolean ifLeader;

  @Option(
      names = "--stanza-upgrade",
      description =
          "If the stanza does not match the data, as after a major upgrade, upgrade the stanza and"
              + " take a full backup.")
  private boolean stanzaUpgrade;

  @Option(
      names = "--abandon-backups",
      paramLabel = "LABEL",
      description =
          "With --stanza-upgrade: let the backups of unrelated data expire. LABEL is the newest of"
              + " them.")
  private Optional<String> abandoned = Optional.empty();

  @Option(
      names = "--create-key",
      paramLabel = "FILE",
      description = "Only write a new key for backup.encrypt into FILE, unless it has one.")
  private Optional<Path> keyFile = Optional.empty();

  @Option(
      names = "--list",
      description = "Only show the backups, and the times that can be restored.")
  private boolean lists;

  @Mixin private final ResultOption result = new ResultOption();

  @Option(
      names = "--test",
      description =
          "Only restore the last good backup beside a standby, check it and delete it. The"
              + " cluster's data is not changed.")
  private boolean tests;

  @Option(
      names = "--on",
      paramLabel = "MEMBER",
      description = "With --test or --list: the member that does it.")
  private Optional<String> on = Optional.empty();

  @Override
  public Integer call() throws InterruptedException {
    requireMatchingOptions();
    if (lists || tests) {
      inspect();
      return 0;
    }
    if (keyFile.isPresent()) {
      if (type.isPresent()
          || repository.isPresent()
          || ifLeader
          || stanzaUpgrade
          || !result.isPretty()) {
        throw new ParameterException(
            spec.commandLine(), "--create-key takes no backup. Omit the other options.");
      }
      print(BackupKeyFile.create(keyFile.get()).strip());
      return 0;
    }
    var body = new HashMap<String, Object>();
    if (type.filter(it -> !BackupRequest.TYPES.contains(it)).isPresent()) {
      throw new ParameterException(spec.commandLine(), "--type must be full, diff or incr");
    }
    if (abandoned.isPresent() && !stanzaUpgrade) {
      throw new ParameterException(
          spec.commandLine(), "--abandon-backups requires --stanza-upgrade");
    }
    abandoned.ifPresent(it -> body.put("abandon_backups", it));
    type.ifPresent(it -> body.put("type", it));
    repository.ifPresent(it -> body.put("repo", it));
    body.put("if_leader", ifLeader);
    body.put("stanza_upgrade", stanzaUpgrade);
    try (var agents = agents()) {
      // Another host's agent must not answer in place of this one: two timers would both run.
      var start =
          ifLeader
              ? BackupStart.at(agents.addresses().getFirst(), agents, body)
              : BackupStart.atLeader(agents, body, result.messages());
      var agent = start.agent();
      var reply = start.reply();
      switch (reply.status()) {
        case 200 -> skip(reply.text());
        case 202 -> {
          var job = reply.as(StartedJob.class);
          agents.prefer(agent);
          follow(agents, job.member(), job.id());
        }
        case 501 ->
            throw new CliFailure(
                "the member at %s runs Patroni, which takes no backups.".formatted(agent));
        default ->
            throw new CliFailure(
                "could not start a backup (status %d): %s".formatted(reply.status(), reply.text()));
      }
    }
    return 0;
  }

  private void requireMatchingOptions() {
    var writes =
        stanzaUpgrade
            || Stream.of(type, repository, abandoned, keyFile).anyMatch(Optional::isPresent);
    reject(
        lists && (tests || writes || ifLeader),
        "--list can be combined only with --format and --on");
    reject(tests && writes, "--test can be combined only with --format, --on and --if-leader");
    reject(on.isPresent() && !lists && !tests, "--on requires --test or --list");
  }

  private void reject(boolean isWrong, String message) {
    if (isWrong) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }

  private void inspect() throws InterruptedException {
    try (var agents = agents()) {
      var test = new RestoreTestClient(agents, result);
      if (lists) {
        var list = BackupList.read(agents, on);
        if (result.isPretty()) {
          print(list.text());
        } else {
          result.print(list.catalog());
        }
      } else if (ifLeader && !test.isOnLeader()) {
        skip("this member does not run the primary; no restore test was started");
      } else {
        test.run(on);
      }
    }
  }

  private void follow(AgentClient agents, String member, long id) throws InterruptedException {
    print(
        "A backup is running on %s. It continues if you interrupt this command.".formatted(member));
    var seen = System.nanoTime();
    var lines = new ProgressLines(this::print);
    while (System.nanoTime() - seen < LOST_AFTER.toNanos()) {
      Thread.sleep(POLL_EVERY);
      var found = job(agents, member).filter(it -> it.id() == id);
      if (found.isEmpty()) {
        continue;
      }
      seen = System.nanoTime();
      var job = found.get();
      if (job.error().isPresent() || job.label().isPresent()) {
        result.print(StepClient.ofMember(member, job));
      }
      if (job.error().isPresent()) {
        throw new CliFailure("the backup failed: " + job.error().orElse(""));
      }
      if (job.label().isPresent()) {
        print("Success: backup %s is complete".formatted(job.label().orElse("")));
        return;
      }
      if (job.percent() > 0) {
        lines.show(
            job.percent()
                + "% copied"
                + ProgressText.left(job.remainingSeconds().map(Duration::ofSeconds)));
      }
    }
    throw new CliFailure(
        ("the outcome of the backup is unknown: the agent of %s is unreachable or was restarted."
                + " Check the last good backup with `matriarch list`.")
            .formatted(member));
  }

  private static Optional<BackupStatus.Job> job(AgentClient agents, String member) {
    try {
      return agents
          .members()
          .member(member)
          .flatMap(ClusterReport.Member::backup)
          .flatMap(BackupStatus::job);
    } catch (CliFailure _) {
      return Optional.empty();
    }
  }

  private void skip(String reason) {
    result.print(Map.of("state", "skipped"));
    print(reason);
  }

  private void print(String line) {
    result.messages().println(line);
    result.messages().flush();
  }
}
