package dev.matriarch.app.setup.folder;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.config.file.FileFailure;
import dev.matriarch.config.file.RootAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The files for the applications' hosts: HAProxy's configuration and, with TLS, the CA. They have
 * no secret, and everybody can read them. A directory of 0.5.0 has no such folder.
 */
public record ClientFolder(Path path) {
  public static final String HAPROXY = "haproxy.cfg";
  private static final String NAME = "client";

  /** For a cluster with a member named {@code client}; member names have no dot. */
  private static final String OTHER_NAME = "client.d";

  public static ClientFolder forNew(Path directory, List<Member> members) {
    var isTaken = members.stream().anyMatch(it -> it.name().equals(NAME));
    return new ClientFolder(directory.resolve(isTaken ? OTHER_NAME : NAME));
  }

  public static ClientFolder in(Path directory) {
    var usual = directory.resolve(NAME);
    var other = directory.resolve(OTHER_NAME);
    var isTaken =
        Stream.of(MemberFolder.CONFIGURATION, MemberFolder.CERTIFICATE)
            .anyMatch(it -> Files.exists(usual.resolve(it)));
    return new ClientFolder(isTaken || Files.exists(other) ? other : usual);
  }

  public Path haproxy() {
    return path.resolve(HAPROXY);
  }

  public Path ca() {
    return path.resolve(MemberFolder.CA);
  }

  public boolean exists() {
    return Files.exists(haproxy());
  }

  public boolean isInTheWayOf(MemberFolder member) {
    return exists() && path.equals(member.path());
  }

  /** Takes the other name if a new member needs this one. */
  public void makeRoomFor(MemberFolder member) {
    if (!isInTheWayOf(member)) {
      return;
    }
    try (var parent = RootAccess.directory(path.toAbsolutePath().resolve("..").normalize())) {
      parent.move(Path.of(NAME), parent, Path.of(OTHER_NAME));
    } catch (IOException e) {
      throw new CliFailure(
          "could not rename %s to %s: %s".formatted(path, OTHER_NAME, FileFailure.reason(e)));
    }
  }
}
