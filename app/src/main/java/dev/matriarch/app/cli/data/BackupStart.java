package dev.matriarch.app.cli.data;

import dev.matriarch.app.cli.restart.Waiting;
import dev.matriarch.app.client.AgentClient;
import dev.matriarch.app.client.AgentClient.Reply;
import dev.matriarch.protocol.operator.RefusalCode;
import java.io.PrintWriter;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;

/** The answer to {@code POST /backup}, and the agent that gave it. */
record BackupStart(URI agent, Reply reply) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  static BackupStart at(URI agent, AgentClient agents, Map<String, Object> body) {
    return new BackupStart(agent, agents.post(Optional.of(agent), "/backup", body));
  }

  /** Waits for a leader whose primary runs, as is necessary right after an installation. */
  static BackupStart atLeader(AgentClient agents, Map<String, Object> body, PrintWriter out) {
    var starts = new ArrayList<BackupStart>();
    new Waiting(out, Optional.of(TIMEOUT))
        .until(() -> {
          var leader = agents.cluster().leader();
          if (leader.isEmpty()) {
            return Optional.of("the cluster has no leader; `matriarch explain` has the reason");
          }
          starts.add(at(AgentClient.addressOf(leader.get()), agents, body));
          return starts.getLast().temporaryObstacle();
        });
    return starts.getLast();
  }

  /** Without the hint to try again, which this command follows itself. */
  private Optional<String> temporaryObstacle() {
    return Optional.of(reply.text().replaceFirst("\\. .*", ""))
        .filter(_ -> reply.isRefusedWith(RefusalCode.TRY_AGAIN));
  }
}
