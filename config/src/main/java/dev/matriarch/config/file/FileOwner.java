package dev.matriarch.config.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;

/** The owner for files that an agent running as root creates for PostgreSQL. */
public record FileOwner(UserPrincipal user, GroupPrincipal group) {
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
