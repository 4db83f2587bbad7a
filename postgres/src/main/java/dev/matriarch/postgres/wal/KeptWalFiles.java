package dev.matriarch.postgres.wal;

import dev.matriarch.postgres.file.DurableFiles;
import dev.matriarch.postgres.file.RebuildMark;
import dev.matriarch.postgres.process.ControlFile;
import dev.matriarch.protocol.model.Lsn;
import dev.matriarch.protocol.model.Position;
import dev.matriarch.protocol.postgres.KeptWal;
import dev.matriarch.protocol.timeline.TimelineHistory;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Stores {@link KeptWal} where no rewind, clone or restore reaches it. The files are copies,
 * because pg_rewind overwrites segments in place. The file {@code end} is written last and deleted
 * first, so a directory that has it is complete.
 */
public record KeptWalFiles(Path dataDir, Path controlDir) {
  private static final Pattern END =
      Pattern.compile("([0-9a-f]{16}) ([0-9]{1,9}):([0-9A-F]{1,8}/[0-9A-F]{1,8})\n");

  /**
   * A complete copy.
   *
   * @param lacksRoom earlier WAL was wanted too, but the disk has no room for it
   */
  public record Copied(KeptWal wal, boolean lacksRoom) {}

  public Path directory() {
    return controlDir.resolve("kept-wal");
  }

  /** Whether a copy may be promised; also if an I/O error hides that. */
  public boolean mayExist() {
    try {
      return read().isPresent();
    } catch (IOException _) {
      return true;
    }
  }

  /** Empty without a complete copy. */
  public Optional<KeptWal> read() throws IOException {
    try {
      var fields = END.matcher(Files.readString(end(), StandardCharsets.ISO_8859_1));
      if (!fields.matches()) {
        return Optional.empty();
      }
      var end = new Position(Integer.parseInt(fields.group(2)), Lsn.parse(fields.group(3)));
      return Optional.of(new KeptWal(HexFormat.fromHexDigitsToLong(fields.group(1)), end));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /**
   * Copies the WAL of the stopped server up to where it diverges from the {@code leader}'s history.
   * An existing copy of the same data stays, because a rewind may have changed the data since.
   *
   * @param from where to begin, if {@code pg_wal} reaches back that far
   * @throws IOException if not even one segment fits, or the WAL is damaged; no copy remains then
   */
  public Copied keep(long incarnation, TimelineHistory leader, Lsn from) throws IOException {
    var existing = read().filter(it -> it.incarnation() == incarnation);
    if (existing.isPresent()) {
      return new Copied(existing.get(), false);
    }
    delete();
    var wal =
        CommonWal.find(dataDir, leader, from, Files.getFileStore(controlDir).getUsableSpace());
    try {
      Files.createDirectory(
          directory(),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      for (var file : wal.files()) {
        copy(file);
      }
      DurableFiles.syncDirectory(directory());
      DurableFiles.syncDirectory(controlDir);
      DurableFiles.replace(
          end(), "%s %s\n".formatted(HexFormat.of().toHexDigits(incarnation), wal.end()));
    } catch (IOException e) {
      delete();
      throw e;
    }
    return new Copied(new KeptWal(incarnation, wal.end()), wal.lacksRoom());
  }

  private void copy(CommonWal.Part file) throws IOException {
    try (var from = FileChannel.open(file.source(), LinkOption.NOFOLLOW_LINKS);
        var to =
            FileChannel.open(
                directory().resolve(file.name()),
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.WRITE)) {
      while (to.position() < file.bytes()) {
        if (from.transferTo(to.position(), file.bytes() - to.position(), to) == 0) {
          throw new IOException(file.source() + " is incomplete");
        }
      }
      to.force(true);
    }
  }

  /** No copy is promised once this has returned, also after a power failure. */
  public void delete() throws IOException {
    if (Files.isDirectory(directory(), LinkOption.NOFOLLOW_LINKS)) {
      Files.deleteIfExists(end());
      DurableFiles.syncDirectory(directory());
      DurableFiles.deleteContent(directory());
    }
    DurableFiles.delete(directory());
  }

  /**
   * Deletes an incomplete copy, and one beside consistent data. An agent that does not know of the
   * copy may have let that data confirm later commits.
   */
  public void deleteUnlessNeeded(RebuildMark mark) throws IOException {
    var isConsistent =
        !mark.isSet()
            && ControlFile.read(dataDir).isPresent()
            && !ControlFile.awaitsBackupEnd(dataDir);
    if (isConsistent || !mayExist()) {
      delete();
    }
  }

  /** Reads a file of the copy, or else of {@code pg_wal}. */
  public WalBytes bytes() {
    return (name, offset) -> {
      try {
        return mayExist()
            ? WalBytes.ofDirectory(directory()).read(name, offset)
            : WalBytes.in(dataDir).read(name, offset);
      } catch (NoSuchFileException _) {
        return WalBytes.in(dataDir).read(name, offset);
      }
    };
  }

  private Path end() {
    return directory().resolve("end");
  }
}
