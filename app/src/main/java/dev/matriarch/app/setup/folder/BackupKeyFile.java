package dev.matriarch.app.setup.folder;

import dev.matriarch.app.client.CliFailure;
import dev.matriarch.backup.repository.BackupKey;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Option;

/**
 * The option that names a backup key. No command ever replaces a key, because backups may need it.
 */
public final class BackupKeyFile {
  @Option(
      names = "--backup-key-file",
      paramLabel = "FILE",
      description = "An existing backup-key.conf, for encrypted backups.")
  private Optional<Path> file = Optional.empty();

  /** Kept, because the file may be a pipe. */
  private Optional<BackupKey> key = Optional.empty();

  /** Writes a new key unless the file has one, and returns the message for the operator. */
  public static String create(Path file) {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      var _ = read(file);
      return "%s already has a key, which was kept.%n".formatted(file) + advice(file);
    }
    new PrivateFiles().put(file, BackupKey.random().text()).write();
    return "Wrote %s. Install it as root on each member: matriarch install --backup-key-file FILE%n"
            .formatted(file)
        + advice(file);
  }

  public static String advice(Path file) {
    return "Keep a copy of %s apart from the cluster and the repository:%nno backup can be restored without it.%n"
        .formatted(file);
  }

  public boolean isGiven() {
    return file.isPresent();
  }

  public Optional<BackupKey> given() {
    key = key.or(() -> file.map(BackupKeyFile::read));
    return key;
  }

  /**
   * The key that a host is to have: the installed one, or else the given one or the folder's.
   *
   * @param replacesMember the installed key is that of a member that has never joined a cluster
   * @throws CliFailure if that would otherwise replace the installed key
   */
  public Optional<BackupKey> toInstall(
      MemberFolder source, MemberFolder target, boolean replacesMember) {
    var installed = in(target);
    var wanted = given().or(() -> in(source)).or(() -> installed);
    if (!replacesMember && installed.isPresent() && !installed.equals(wanted)) {
      throw new CliFailure(
          "%s has another key, which existing backups may need; nothing was changed. To replace it, first move it to a safe place."
              .formatted(target.file(BackupKey.FILE)));
    }
    return wanted;
  }

  private static Optional<BackupKey> in(MemberFolder folder) {
    return Optional.of(folder.file(BackupKey.FILE)).filter(Files::exists).map(BackupKeyFile::read);
  }

  private static BackupKey read(Path file) {
    return BackupKey.parse(PrivateFiles.read(file))
        .orElseThrow(() ->
            new CliFailure(
                "%s is not a backup key: it needs the line repo1-cipher-pass=KEY, with at least 64 characters. `matriarch backup --create-key NEW_FILE` writes one."
                    .formatted(file)));
  }
}
