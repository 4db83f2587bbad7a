package dev.matriarch.persistence.file;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.util.DefaultIndenter;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.StdConverter;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.matriarch.protocol.model.NodeId;
import dev.matriarch.protocol.record.Incarnation;
import dev.matriarch.protocol.record.SyncSet;
import dev.matriarch.protocol.record.VoterState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * The voter state as JSON, with a checksum and the name of the member that it belongs to.
 *
 * <p>The checksum covers the canonical form (no white space, sorted keys), so the layout may
 * change. An unknown key is rejected, not ignored, because it could be a promise. A new component
 * of the state must be optional, or come with a new format version.
 */
record StateDocument(Path path, String scope, NodeId node) {
  private static final int FORMAT_VERSION = 1;

  private static final JsonMapper MAPPER =
      JsonMapper.builder()
          .addModule(new Jdk8Module())
          .addMixIn(SyncSet.class, SortedMembers.class)
          .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .defaultPrettyPrinter(
              new DefaultPrettyPrinter().withObjectIndenter(new DefaultIndenter("  ", "\n")))
          .build();

  private static final ObjectWriter CANONICAL =
      MAPPER.writer().with(JsonNodeFeature.WRITE_PROPERTIES_SORTED);

  /** The document without its checksum. Used only for writing. */
  private record Body(
      int formatVersion, String scope, String node, long revision, VoterState state) {}

  /**
   * Encodes the state. The checksum, the validation and the text all use one parsed copy, which has
   * the values as a reader will see them. It is parsed only once, because this delays an election.
   *
   * @throws IOException if the result could not be read back
   */
  byte[] encode(Stored stored) throws IOException {
    var body = new Body(FORMAT_VERSION, scope, node.value(), stored.revision(), stored.state());
    var readBack = parse(MAPPER.writeValueAsBytes(body));
    var _ = stored(readBack);
    var sealed = MAPPER.createObjectNode().put("formatVersion", FORMAT_VERSION);
    sealed.put("checksum", checksum(readBack)).setAll(readBack);
    var text = MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(sealed) + "\n";
    return text.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * @throws UnusableFileException if it is damaged, from a newer agent, or another node's
   */
  Stored decode(byte[] bytes) throws UnusableFileException {
    var document = parse(bytes);
    var version = document.path("formatVersion");
    if (!version.isInt() || version.intValue() < 1) {
      throw damaged("it has no format version");
    }
    if (version.intValue() > FORMAT_VERSION) {
      throw UnusableFileException.newer(
          path,
          "it has format version %d, and this agent reads version %d"
              .formatted(version.intValue(), FORMAT_VERSION));
    }
    var stated = document.path("checksum").asText();
    document.remove("checksum");
    var actual = checksum(document);
    if (!actual.equals(stated)) {
      throw damaged("its checksum is %s, expected '%s'".formatted(actual, stated));
    }
    refuseForeign(document);
    return stored(document);
  }

  private ObjectNode parse(byte[] bytes) throws UnusableFileException {
    try {
      if (MAPPER.readTree(bytes) instanceof ObjectNode document) {
        return document;
      }
      throw damaged(bytes.length == 0 ? "it is empty" : "it is not a JSON object");
    } catch (JsonProcessingException e) {
      throw damaged("it is not valid JSON, " + describe(e));
    } catch (IOException e) {
      throw damaged("it is not valid JSON, " + e.getMessage());
    }
  }

  private void refuseForeign(JsonNode document) throws UnusableFileException {
    var itsScope = document.path("scope").asText();
    var itsNode = document.path("node").asText();
    if (!itsScope.equals(scope) || !itsNode.equals(node.value())) {
      throw UnusableFileException.foreign(
          path,
          "it was written by member '%s' of cluster '%s', but this is member '%s' of cluster '%s'"
              .formatted(itsNode, itsScope, node, scope));
    }
  }

  private Stored stored(JsonNode document) throws UnusableFileException {
    try {
      var state = MAPPER.treeToValue(document.path("state"), VoterState.class);
      var revision = document.path("revision");
      if (state == null || !revision.isIntegralNumber() || revision.longValue() < 1) {
        throw damaged("it has no state or no revision");
      }
      if (!state.node().equals(node)) {
        throw damaged("it contains the state of member '%s'".formatted(state.node()));
      }
      return new Stored(revision.longValue(), state);
    } catch (JsonProcessingException e) {
      throw damaged("it does not contain a valid voter state, " + describe(e));
    }
  }

  static String checksum(ObjectNode document) {
    try {
      var crc = new CRC32C();
      crc.update(CANONICAL.writeValueAsBytes(document));
      return "crc32c:%08x".formatted(crc.getValue());
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a JSON tree could not be written", e);
    }
  }

  private UnusableFileException damaged(String problem) {
    return UnusableFileException.damaged(path, problem);
  }

  private static String describe(JsonProcessingException e) {
    var at = e.getLocation();
    return at == null || at.getLineNr() < 1
        ? e.getOriginalMessage()
        : "line %d column %d: %s"
            .formatted(at.getLineNr(), at.getColumnNr(), e.getOriginalMessage());
  }

  /** Sorts the set, whose iteration order differs between processes. */
  private interface SortedMembers {
    @JsonProperty
    @JsonSerialize(converter = ByNode.class)
    Set<Incarnation> members();
  }

  private static final class ByNode extends StdConverter<Set<Incarnation>, List<Incarnation>> {
    @Override
    public List<Incarnation> convert(Set<Incarnation> members) {
      return members.stream()
          .sorted(Comparator.comparing(Incarnation::node).thenComparingLong(Incarnation::number))
          .toList();
    }
  }
}
