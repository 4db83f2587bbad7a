package dev.matriarch.config.source;

import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.json.PlainJson;
import dev.matriarch.protocol.record.MemberList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * {@code members.json} in the agent's directory: the newest chosen member list that the agent
 * knows.
 *
 * @param scope the cluster name; the list of another cluster is ignored
 */
public record MemberListFile(Path agentDir, String scope) {
  private record Document(String scope, MemberList members) {}

  public Path path() {
    return agentDir.resolve("members.json");
  }

  /**
   * {@link MemberList#NONE} if the file is missing, unreadable or damaged; the agent then writes it
   * again.
   */
  public MemberList read() {
    if (!Files.isRegularFile(path())) {
      return MemberList.NONE;
    }
    try {
      return Optional.ofNullable(
              PlainJson.COMPLETE.readValue(RootAccess.read(path()), Document.class))
          .filter(it -> it.scope().equals(scope))
          .map(Document::members)
          .orElse(MemberList.NONE);
    } catch (IOException _) {
      return MemberList.NONE;
    }
  }

  /** The content of the file for this list. */
  public byte[] encode(MemberList list) throws IOException {
    return PlainJson.MAPPER
        .writerWithDefaultPrettyPrinter()
        .writeValueAsBytes(new Document(scope, list));
  }
}
