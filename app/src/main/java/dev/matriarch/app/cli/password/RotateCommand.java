package dev.matriarch.app.cli.password;

import dev.matriarch.app.client.ChangeCommand;
import dev.matriarch.app.client.CliFailure;
import dev.matriarch.app.client.Consent;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.protocol.password.RotationRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code password rotate}: one request, which the leader carries out. */
@Command(
    name = "rotate",
    description =
        "Change passwords on all members, without a restart. After an interruption, run it again.")
final class RotateCommand extends ChangeCommand {
  private static final int BYTES_MAX = 4096;

  @Mixin private final Consent consent = new Consent();

  @Parameters(
      arity = "1..*",
      paramLabel = "ACCOUNT",
      description = PasswordCommand.ACCOUNTS + "; or all.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--from-file",
      paramLabel = "FILE",
      description = "Read the new password of one account from FILE (default: generate it).")
  private Optional<Path> file = Optional.empty();

  @Override
  public Integer call() {
    var request =
        new RotationRequest(
            names.equals(List.of("all"))
                ? List.of()
                : names.stream().map(PasswordCommand::account).toList(),
            file.map(RotateCommand::read));
    request
        .problem()
        .ifPresent(it -> {
          throw new CliFailure(it);
        });
    var body = new HashMap<String, Object>(Map.of("accounts", names));
    request.password().ifPresent(it -> body.put("password", it));
    try (var agents = agents()) {
      var scope = agents.members().scope();
      var agent = agents.addresses().getFirst();
      if (file.isPresent() && !agents.requireTls(agent) && !isConfidential(agent)) {
        throw new CliFailure(
            "the password would reach %s in clear text. Run the command on a member whose agent is running, or enable HTTPS."
                .formatted(agent));
      }
      consent.require(
          "Your own clients of these accounts will need the new passwords. Rotate %s in cluster %s?"
              .formatted(String.join(", ", names), scope),
          "Aborting the rotation",
          out());
      var reply = agents.post(Optional.of(agent), "/rotate-password", body);
      switch (reply.status()) {
        case 200 -> out().println(reply.text());
        case 404, 405, 501 ->
            throw new CliFailure(
                "the member at %s runs Patroni, which cannot rotate passwords.".formatted(agent));
        case 400, 401, 403, 409, 412 ->
            throw new CliFailure("no password was changed: " + reply.text());
        default -> throw new CliFailure(reply.text());
      }
    }
    if (file.isEmpty()) {
      out().println("To print a new password, run on a member: matriarch password show ACCOUNT");
    }
    return 0;
  }

  private static String read(Path file) {
    try (var in = RootAccess.open(file)) {
      return new String(in.readNBytes(BYTES_MAX), StandardCharsets.UTF_8)
          .replaceAll("\\A\\x{FEFF}|[\\r\\n]+\\z", "");
    } catch (IOException _) {
      throw new CliFailure("could not read %s. Check its path and permissions.".formatted(file));
    }
  }

  /** Whether a request is encrypted or stays on this host. */
  static boolean isConfidential(URI agent) {
    if (agent.getScheme().equals("https")) {
      return true;
    }
    try {
      var address = InetAddress.getByName(agent.getHost());
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (IOException _) {
      return false;
    }
  }
}
