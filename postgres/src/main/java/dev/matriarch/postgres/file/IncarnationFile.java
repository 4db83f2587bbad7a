package dev.matriarch.postgres.file;

import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.postgres.Outcome;
import dev.matriarch.protocol.record.Incarnation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The ID of a data directory (its incarnation number). It is stored in the directory itself, so it
 * is lost with the data, and a restored older copy has its older ID.
 *
 * <p>The file also names its member. A directory copied from another member contains that member's
 * file, and must not be mistaken for this member's earlier data.
 */
public record IncarnationFile(Path dataDir, NodeId node) {
  /** Not a file of PostgreSQL's; pg_basebackup copies it, and pg_rewind replaces it. */
  public static final String NAME = "matriarch.incarnation";

  /** Stands for data without an ID; the election then assigns one. */
  public static final long NONE = 0;

  /** The result of reading the file. */
  public sealed interface Reading {
    record Found(long number) implements Reading {}

    /** The data has no ID: the file is missing, empty, damaged, or another member's. */
    record Unknown(String why) implements Reading {}

    /** An I/O error; the data may or may not have an ID. */
    record Unreadable(String reason) implements Reading {}

    /** The ID to report to the election; empty if it could not be read. */
    default Optional<Long> report() {
      return switch (this) {
        case Found(var number) -> Optional.of(number);
        case Unknown _ -> Optional.of(NONE);
        case Unreadable _ -> Optional.empty();
      };
    }
  }

  public Reading read() {
    byte[] bytes;
    try {
      bytes = Files.readAllBytes(file());
    } catch (NoSuchFileException e) {
      return new Reading.Unknown("there is no " + file());
    } catch (IOException e) {
      return new Reading.Unreadable("could not read %s: %s".formatted(file(), e));
    }
    var text = new String(bytes, StandardCharsets.UTF_8);
    var cut = text.indexOf(' ');
    var digits = Long.BYTES * 2;
    if (cut != digits || !text.equals(line(text, cut))) {
      return new Reading.Unknown(file() + " is damaged or belongs to another member");
    }
    try {
      return new Reading.Found(HexFormat.fromHexDigitsToLong(text, 0, cut));
    } catch (NumberFormatException e) {
      return new Reading.Unknown(file() + " is damaged");
    }
  }

  /**
   * The ID to report with etcd, where a copy must catch up before it counts. Data without the file
   * is no copy: it was created here, or taken over from Patroni.
   */
  public Optional<Long> reportWithEtcd() {
    return read().report().map(it -> it == NONE && Files.exists(file()) ? Incarnation.COPY : it);
  }

  /** Writes the ID, which is durable when the call returns. */
  public Outcome write(long number) {
    var text = HexFormat.of().toHexDigits(number) + rest();
    try {
      OwnedFile.replace(file(), text.getBytes(StandardCharsets.UTF_8), dataDir);
      return new Outcome.Done("data directory ID %016x".formatted(number));
    } catch (IOException e) {
      return new Outcome.Failed("could not write %s: %s".formatted(file(), e));
    }
  }

  /** Empties the file in a new replica, which so has no ID and is recognizable as a copy. */
  public static void markAsCopy(Path dataDir) throws IOException {
    OwnedFile.replace(dataDir.resolve(NAME), new byte[0], dataDir);
  }

  /** Removes the ID from data that is to become the cluster's. */
  public static void remove(Path dataDir) throws IOException {
    DurableFiles.delete(dataDir.resolve(NAME));
  }

  /** Saves the file before a rewind, which must preserve the ID; empty if it is unreadable. */
  public static Optional<byte[]> contentOf(Path dataDir) {
    try {
      return Optional.of(Files.readAllBytes(dataDir.resolve(NAME)));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Puts the saved file back after a rewind; without one, the data has no ID. */
  public static void restore(Path dataDir, Optional<byte[]> content) throws IOException {
    if (content.isPresent()) {
      OwnedFile.replace(dataDir.resolve(NAME), content.get(), dataDir);
    } else {
      remove(dataDir);
    }
  }

  private String line(String text, int cut) {
    return text.substring(0, cut) + rest();
  }

  private String rest() {
    return " " + node + "\n";
  }

  private Path file() {
    return dataDir.resolve(NAME);
  }
}
