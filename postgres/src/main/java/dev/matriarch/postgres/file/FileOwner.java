package dev.matriarch.postgres.file;

import dev.matriarch.postgres.os.OsUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.util.Optional;

/** The owner for files that an agent running as root creates for PostgreSQL. */
public record FileOwner(UserPrincipal user, GroupPrincipal group) {

  /** The user and its primary group; empty if files stay with the agent's user. */
  public static Optional<FileOwner> of(Optional<String> osUser) throws IOException {
    if (osUser.isEmpty()) {
      return Optional.empty();
    }
    var name = osUser.get();
    var names = Path.of("/").getFileSystem().getUserPrincipalLookupService();
    return Optional.of(
        new FileOwner(
            names.lookupPrincipalByName(name),
            names.lookupPrincipalByGroupName(OsUser.groupOf(name))));
  }

  /** The owner of an existing file. */
  public static FileOwner like(Path existing) throws IOException {
    var attributes = Files.readAttributes(existing, PosixFileAttributes.class);
    return new FileOwner(attributes.owner(), attributes.group());
  }

  /** Changes the file's owner, but only if it differs, because that requires root. */
  public void own(Path file) throws IOException {
    if (like(file).equals(this)) {
      return;
    }
    var view = Files.getFileAttributeView(file, PosixFileAttributeView.class);
    view.setOwner(user);
    view.setGroup(group);
  }
}
