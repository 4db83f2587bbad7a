package dev.matriarch.actors.postgres.conf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.matriarch.actors.postgres.conf.PgConf.Result;
import dev.matriarch.actors.postgres.file.OwnedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes {@code pg_hba.conf} with the lines that the agents need at its top. */
record HbaFile(ConfPlace place, String header) {
  private static final Logger LOG = LoggerFactory.getLogger(HbaFile.class);

  Result write(List<String> lines, AgentAccess.Needs needs) {
    var file = place.file(ConfPlace.HBA);
    if (lines.isEmpty()) {
      return amend(file, needs);
    }
    try {
      var access = AgentAccess.of(lines, needs);
      return replace(file, header + access.text(), access);
    } catch (IOException e) {
      return new Result.NotWritten("cannot write %s: %s".formatted(ConfPlace.HBA, e));
    }
  }

  /** The operator's file may be read-only, which must not keep the server from starting. */
  private Result amend(Path file, AgentAccess.Needs needs) {
    if (Files.notExists(file)) {
      return new Result.Written(false);
    }
    try {
      var access = new AgentAccess(Files.readString(file, ISO_8859_1), needs);
      return replace(file.toRealPath(), access.text(), access);
    } catch (IOException e) {
      LOG.warn("could not add the lines that the agents need to {}: {}", file, e.toString());
      return new Result.Written(false);
    }
  }

  private Result replace(Path file, String text, AgentAccess access) throws IOException {
    access.problems().forEach(it -> LOG.warn("{}: {}", file, it));
    var changed = OwnedFile.replace(file, text.getBytes(ISO_8859_1), place.dataDir());
    if (changed && !access.lines().isEmpty()) {
      LOG.warn(
          "{} does not admit every login that the agents need; added at its top: {}",
          file,
          String.join("; ", access.lines()));
    }
    return new Result.Written(changed);
  }
}
