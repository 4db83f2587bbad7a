package dev.matriarch.actors.etcd;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.matriarch.config.file.AtomicWriter;
import dev.matriarch.config.file.FileDisk;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.etcd.leaving.LeavingNote;
import dev.matriarch.protocol.model.Endpoint;
import dev.matriarch.protocol.model.NodeId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.TreeMap;

/** The file with this agent's progress in leaving etcd, next to the voter state file. */
public final class LeavingFile {
  private static final String MEMBERS = "members";
  private static final String CALLED_OFF = "calledOff";

  private final FileDisk disk = new FileDisk();
  private final Path path;
  private final Path voter;

  /** {@code directory} is the agent's own, {@code cluster.data_dir}. */
  public LeavingFile(Path directory) {
    path = directory.toAbsolutePath().resolve("left-store");
    voter = directory.toAbsolutePath().resolve("voter.json");
  }

  /**
   * Empty if there was no attempt, or it was canceled.
   *
   * @throws IOException if the file is unreadable, so that it is unknown whether etcd or the
   *     election decides
   */
  public Optional<LeavingNote> read() throws IOException {
    var json = json();
    return json.isEmpty() || isCalledOff(json.get())
        ? Optional.empty()
        : Optional.of(parse(json.get()));
  }

  /** Like {@link #read}, but an unreadable file fails the agent's start. */
  public Optional<LeavingNote> atStart() {
    try {
      return read();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Optional<JsonNode> json() throws IOException {
    var text = disk.read(path);
    return text.isEmpty() ? Optional.empty() : Optional.of(PlainJson.MAPPER.readTree(text.get()));
  }

  private static boolean isCalledOff(JsonNode json) {
    return json.path(CALLED_OFF).asBoolean();
  }

  private LeavingNote parse(JsonNode json) throws IOException {
    var members = new TreeMap<NodeId, Endpoint>();
    try {
      for (var member : json.path(MEMBERS).properties()) {
        members.put(new NodeId(member.getKey()), Endpoint.parse(member.getValue().asText()));
      }
    } catch (IllegalArgumentException e) {
      throw new IOException("%s has no valid list of members".formatted(path), e);
    }
    if (members.isEmpty() || !json.path("left").isBoolean()) {
      throw new IOException("%s is damaged".formatted(path));
    }
    return new LeavingNote(json.path("attempt").asLong(), members, json.path("left").asBoolean());
  }

  /** Starts an attempt, and discards the votes and promises of any earlier one. */
  public void begin(LeavingNote note) throws IOException {
    disk.deleteIfExists(voter);
    write(note);
  }

  /** Durable on return. */
  public void write(LeavingNote note) throws IOException {
    write(note, false);
  }

  private void write(LeavingNote note, boolean isCalledOff) throws IOException {
    var json =
        JsonNodeFactory.instance
            .objectNode()
            .put("attempt", note.attempt())
            .put("left", note.left());
    if (isCalledOff) {
      json.put(CALLED_OFF, true);
    }
    var members = json.putObject(MEMBERS);
    new TreeMap<>(note.members())
        .forEach((node, address) -> members.put(node.value(), address.format()));
    AtomicWriter.at(path).replace(json.toPrettyString());
  }

  /**
   * Marks the attempt as canceled. The election may still write its state, which {@link
   * #discardFailedAttempt} deletes later.
   */
  public void cancel() throws IOException {
    var note = read();
    if (note.isPresent()) {
      write(note.get(), true);
    }
  }

  /**
   * Deletes the voter state of an attempt that is not known to have succeeded. A later election
   * would take its record for the newest. Must not be called while the election is running.
   *
   * @param withEtcd whether the configuration file selects etcd
   */
  public void discardFailedAttempt(boolean withEtcd) throws IOException {
    var json = json();
    if (json.isPresent() && (isCalledOff(json.get()) || (!withEtcd && !parse(json.get()).left()))) {
      disk.deleteIfExists(voter);
      disk.deleteIfExists(path);
    }
  }
}
