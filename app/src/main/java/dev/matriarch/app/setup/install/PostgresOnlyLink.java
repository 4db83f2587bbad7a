package dev.matriarch.app.setup.install;

import dev.matriarch.app.setup.host.HostPlan;
import java.nio.file.Path;

/**
 * A link that the user postgres can follow but not change, and that root cannot follow. With {@code
 * fs.protected_symlinks}, only its owner can follow a link in a sticky directory that others may
 * write to. The outer directory keeps those others out.
 */
record PostgresOnlyLink(Path directory, Path target) {
  Path path() {
    return sticky().resolve(target.getFileName());
  }

  void create(HostPlan plan) {
    plan.run("install", "-d", "-g", "postgres", "-m", "750", directory.toString());
    plan.run("install", "-d", "-g", "postgres", "-m", "1757", sticky().toString());
    plan.run("ln", "-sfT", target.toString(), path().toString());
    plan.run("chown", "--no-dereference", "postgres", path().toString());
  }

  private Path sticky() {
    return directory.resolve("link");
  }
}
