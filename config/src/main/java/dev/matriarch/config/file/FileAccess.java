package dev.matriarch.config.file;

import java.io.IOException;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

/**
 * The owner and mode that a written file gets.
 *
 * @param owner has no effect if that user writes the file, who may not be allowed to set its group
 * @param group is set whoever writes the file
 */
public record FileAccess(
    Optional<FileOwner> owner, Optional<GroupPrincipal> group, Set<PosixFilePermission> mode) {
  /** What a file has when it is created. */
  public static final FileAccess PRIVATE = of("rw-------");

  public static FileAccess of(String mode) {
    return new FileAccess(
        Optional.empty(), Optional.empty(), Set.copyOf(PosixFilePermissions.fromString(mode)));
  }

  void applyTo(PosixFileAttributeView file) throws IOException {
    var found = file.readAttributes();
    if (owner.isPresent() && !owner.get().user().equals(found.owner())) {
      file.setOwner(owner.get().user());
      file.setGroup(owner.get().group());
    }
    if (group.isPresent()) {
      file.setGroup(group.get());
    }
    if (!found.permissions().equals(mode)) {
      file.setPermissions(mode);
    }
  }
}
