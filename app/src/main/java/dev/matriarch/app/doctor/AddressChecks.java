package dev.matriarch.app.doctor;

import dev.matriarch.routing.address.KeeperPipe;
import java.nio.file.Path;
import java.util.List;

/**
 * Checks that the agent can reach the keeper of each virtual IP address, the service that adds and
 * removes it.
 *
 * @param directory contains the keepers' pipes
 */
record AddressChecks(Path directory, AgentUser account) {
  static List<Finding> of(List<String> addresses, AgentUser account) {
    return addresses.stream().map(new AddressChecks(KeeperPipe.directory(), account)::run).toList();
  }

  Finding run(String address) {
    try (var pipe = new KeeperPipe(directory, address)) {
      var absence = pipe.probe();
      if (absence.isPresent()) {
        return Check.VIRTUAL_IP.error(
            "the keeper of %s is not reachable".formatted(address), absence.get());
      }
    }
    var path = directory.resolve(address);
    return account.canWrite(path)
        ? Check.VIRTUAL_IP.ok("the keeper of %s is running".formatted(address))
        : Check.VIRTUAL_IP.error(
            "user %s cannot write to %s".formatted(account.name(), path),
            "Make that user the owner of the pipe. Run: systemctl edit --full matriarch-address@");
  }
}
