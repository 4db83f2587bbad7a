package dev.matriarch.postgres.process;

import dev.matriarch.postgres.os.ProcessId;
import dev.matriarch.protocol.model.Lsn;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the WAL senders that keep a server from writing its shutdown checkpoint.
 *
 * <p>The checkpointer first waits until every WAL sender has noticed the shutdown ({@code
 * WalSndWaitStopping}). A sender whose client has stopped reading notices it only after {@code
 * wal_sender_timeout}, and a logical one only after its client has confirmed everything. No query
 * is possible by then, so they are found by their process titles.
 */
final class ShutdownBlockers {
  private static final Pattern SENDER = Pattern.compile("postgres: (.*: )?walsender .*");
  private static final Pattern SENT =
      Pattern.compile(".* streaming ([0-9A-F]+/[0-9A-F]+)[ \\x00]*");

  private static final Pattern WITHOUT_ACTIVITY =
      Pattern.compile(".*(?:\\((\\d+)\\)|\\[local])[ \\x00]*");

  /** The processes that remain until the shutdown checkpoint; some exist only in some versions. */
  private static final Pattern LASTS =
      Pattern.compile(
          "postgres: (.*: )?(walsender|checkpointer|archiver|logger|stats collector|io worker).*");

  private record Sender(ProcessId process, Optional<Lsn> sent) {
    static Optional<Sender> of(ProcessId process) {
      return process
          .commandLine()
          .filter(it -> SENDER.matcher(it).matches())
          .map(title -> {
            var found = SENT.matcher(title);
            var sent =
                found.matches() ? Optional.of(Lsn.parse(found.group(1))) : Optional.<Lsn>empty();
            return new Sender(process, sent);
          });
    }
  }

  private ShutdownBlockers() {}

  /**
   * Whether only WAL senders can be delaying the shutdown. Processes without a title are ignored:
   * they only reject new connections.
   */
  static boolean areAllThatIsLeft(ProcessId postmaster) {
    return ServerProcesses.eachChild(postmaster)
            .filter(ServerProcesses::hasTitle)
            .allMatch(it -> it.commandLine().filter(t -> !LASTS.matcher(t).matches()).isEmpty())
        && !senders(postmaster).isEmpty();
  }

  /**
   * The senders that are logical, or have sent less than another. With {@code update_process_title
   * = off} the titles do not show that, so those with unsent data in their socket are returned.
   */
  static List<ProcessId> behind(ProcessId postmaster) {
    var senders = senders(postmaster);
    var titles = senders.stream().flatMap(it -> it.process().commandLine().stream()).toList();
    if (titles.stream().allMatch(it -> WITHOUT_ACTIVITY.matcher(it).matches())) {
      return senders.stream().map(Sender::process).filter(ShutdownBlockers::hasUnsentData).toList();
    }
    var most = senders.stream().flatMap(it -> it.sent().stream()).max(Comparator.naturalOrder());
    return senders.stream()
        .filter(it -> it.sent().isEmpty() || !it.sent().equals(most))
        .map(Sender::process)
        .toList();
  }

  /** By the client's port in the title, and the fields rem_address and tx_queue of proc_net(5). */
  private static boolean hasUnsentData(ProcessId sender) {
    var title = WITHOUT_ACTIVITY.matcher(sender.commandLine().orElse(""));
    if (!title.matches() || title.group(1) == null) {
      return false;
    }
    var client = String.format(Locale.ROOT, ":%04X", Integer.parseInt(title.group(1)));
    return Stream.of("net/tcp", "net/tcp6")
        .flatMap(it -> sender.read(it).stream())
        .flatMap(String::lines)
        .map(line -> line.strip().split(" +", -1))
        .anyMatch(fields -> fields[2].endsWith(client) && !fields[4].startsWith("00000000:"));
  }

  static List<ProcessId> all(ProcessId postmaster) {
    return senders(postmaster).stream().map(Sender::process).toList();
  }

  private static List<Sender> senders(ProcessId postmaster) {
    return ServerProcesses.children(postmaster).stream()
        .flatMap(it -> Sender.of(it).stream())
        .toList();
  }
}
