package dev.matriarch.app.cli.password;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.protocol.password.Account;
import picocli.CommandLine.Command;

/** {@code password}: the passwords of the agents' roles and of the REST API. */
@Command(
    name = "password",
    description = "Rotate or show the cluster's passwords.",
    mixinStandardHelpOptions = true,
    subcommands = {RotateCommand.class, ShowCommand.class})
public final class PasswordCommand {
  static final String ACCOUNTS = "superuser, replication, rewind, restapi or pgbouncer";

  /** The message omits the name, which may be a password in the wrong place. */
  static Account account(String name) {
    return Account.named(name)
        .orElseThrow(() -> new CliFailure("unknown account. Specify %s.".formatted(ACCOUNTS)));
  }
}
