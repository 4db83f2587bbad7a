package dev.matriarch.app.cli.top;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.SafeOutput;
import dev.matriarch.http.status.Overview;
import dev.matriarch.protocol.response.ClusterReport;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code top}: a live view of the cluster, with keys for common actions. */
@Command(name = "top", description = "Monitor and control the cluster interactively.")
public final class TopCommand extends ChangeCommand {
  private static final long POLL_MILLIS = 200;
  private static final String HOME = "\033[H";
  private static final String END_OF_LINE = "\033[K";

  private String chosen = "";

  @Override
  public Integer call() throws InterruptedException {
    // TopScreen has cleaned each line.
    var screen = SafeOutput.unfiltered(out());
    try (var forOrders = agents();
        var agents = agents();
        var cluster = new LiveCluster(agents);
        var terminal = Terminal.open(screen)) {
      cluster.start();
      var orders = new TopActions(forOrders);
      var keys = new Keys(System.in);
      var last = List.<String>of();
      while (true) {
        var seen = cluster.seen();
        var picture = seen.overview().orElse(MissingNode.getInstance());
        var members = names(picture);
        if (!members.contains(chosen) && !members.isEmpty()) {
          chosen = members.getFirst();
        }
        var lines =
            TopScreen.lines(picture, seen.trouble(), chosen, orders.shown(), terminal.size());
        if (!lines.equals(last)) {
          screen.print(HOME + String.join(END_OF_LINE + "\r\n", lines) + END_OF_LINE);
          screen.flush();
          last = lines;
        }
        var key = keys.next(POLL_MILLIS);
        if (key.filter(it -> it == 'q' || it == Keys.END).isPresent()) {
          return 0;
        }
        key.ifPresent(it -> take(it, orders, picture, members));
      }
    }
  }

  private void take(char key, TopActions orders, JsonNode picture, List<String> members) {
    var step = key == Keys.UP ? -1 : key == Keys.DOWN ? 1 : 0;
    if (step != 0 && !members.isEmpty()) {
      var next = members.indexOf(chosen) + step;
      chosen = members.get(Math.clamp(next, 0, members.size() - 1));
    }
    orders.press(key, picture, chosen);
  }

  private static List<String> names(JsonNode picture) {
    return Overview.membersIn(picture).stream().map(ClusterReport.Member::name).toList();
  }
}
