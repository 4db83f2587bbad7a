package dev.matriarch.app.setup.install;

import dev.matriarch.app.setup.host.HostPlan;
import dev.matriarch.routing.address.AddressTrial;
import java.util.List;

/** Runs a keeper for each virtual IP address, and no others. */
record AddressSetup(HostPlan plan) {
  private static final String USER = "matriarch-address";
  private static final String UNIT = USER + "@";

  void prepare(List<String> addresses) {
    var units = addresses.stream().map(AddressSetup::unit).toList();
    plan.enabled(UNIT).stream().filter(it -> !units.contains(it)).forEach(plan::disable);
    if (addresses.isEmpty() || !plan.requireProgram("ip", "iproute2 or iproute")) {
      return;
    }
    if (HostPlan.ask("getent", "passwd", USER).isEmpty()) {
      plan.run("useradd", "--system", "--user-group", "--shell", "/usr/sbin/nologin", USER);
    }
    plan.link(unit(""));
    for (var address : addresses) {
      var family = address.contains(":") ? "-6" : "-4";
      var problem =
          AddressTrial.problem(
              HostPlan.ask("ip", "-o", family, "route", "show", "match", address).orElse(""),
              HostPlan.ask("ip", "-o", family, "route", "show", "via", address).orElse(""),
              HostPlan.ask("ip", "-o", family, "address", "show", "to", address).orElse(""));
      problem.ifPresentOrElse(
          it ->
              plan.leave(
                  "the virtual IP address %s %s. Set virtual_ip to an unused address in the members' subnet."
                      .formatted(address, it)),
          () -> plan.enable(unit(address)));
    }
  }

  private static String unit(String address) {
    return UNIT + address + ".service";
  }
}
