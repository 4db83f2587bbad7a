package dev.matriarch.postgres.conf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.matriarch.postgres.conf.PgConf.Result;
import dev.matriarch.postgres.connection.PgConnection;
import dev.matriarch.postgres.file.OwnedFile;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes {@code pg_hba.conf} with the lines that the agents need at its top. Invalid lines do not
 * replace the file: a running server would ignore them, and then fail at its next start.
 *
 * @param server asked to check a new file; empty: it does not run
 */
record HbaFile(ConfLocation place, String header, Optional<PgConnection> server) {
  private static final Logger LOG = LoggerFactory.getLogger(HbaFile.class);
  private static final String KEY = "postgresql.pg_hba";

  Result write(List<String> lines, AgentHbaLines.Needs needs) {
    var file = place.file(ConfLocation.HBA);
    var rejected = new RejectedHba(place);
    try {
      if (lines.isEmpty()) {
        rejected.delete();
        return amend(file, needs);
      }
      var access = AgentHbaLines.of(lines, needs);
      var text = header + access.text();
      var old = Files.exists(file) ? Files.readString(file, ISO_8859_1) : text;
      if (old.equals(text)) {
        rejected.delete();
        return replace(file, text, access);
      }
      var error =
          rejected
              .reason(lines)
              .or(() -> HbaCheck.bySyntax(lines).stream().findFirst().map(it -> it.in(KEY)));
      if (error.isEmpty() || server.isPresent()) {
        var written = replace(file, text, access);
        var above =
            (int) (text.lines().count() - (String.join("\n", lines) + "\n").lines().count());
        error = server.flatMap(HbaCheck::byServer).map(it -> first(it, above)).orElse(error);
        if (error.isEmpty()) {
          rejected.delete();
          return written;
        }
        var _ = OwnedFile.replace(file, old.getBytes(ISO_8859_1), place.dataDir());
      }
      LOG.warn("{}; {} keeps its previous lines", error.get(), file);
      rejected.write(error.get(), lines);
      return amend(file, needs);
    } catch (IOException e) {
      return new Result.NotWritten("could not write %s: %s".formatted(ConfLocation.HBA, e));
    }
  }

  /** Numbered as among the configured lines, which have {@code above} others before them. */
  private static Optional<String> first(List<HbaCheck.Invalid> errors, int above) {
    return errors.stream()
        .findFirst()
        .map(it -> new HbaCheck.Invalid(it.line() - above, it.error()).in(KEY));
  }

  /** The operator's file may be read-only, which must not keep the server from starting. */
  private Result amend(Path file, AgentHbaLines.Needs needs) {
    if (Files.notExists(file)) {
      return new Result.Written(false);
    }
    try {
      var text = Files.readString(file, ISO_8859_1);
      var top = text.startsWith(header) ? header : "";
      var access = new AgentHbaLines(text.substring(top.length()), needs);
      return replace(file.toRealPath(), top + access.text(), access);
    } catch (IOException e) {
      var reason = "could not add the lines that the agents need to %s: %s".formatted(file, e);
      if (server.isPresent() && !isReadOnly(file, e)) {
        return new Result.NotWritten(reason);
      }
      LOG.warn("{}", reason);
      return new Result.Written(false);
    }
  }

  /** A file that is a mount point, as in a container, fails when it is renamed over. */
  private static boolean isReadOnly(Path file, IOException failure) {
    return failure instanceof AccessDeniedException
        || (failure instanceof FileSystemException it && it.getOtherFile() != null)
        || !Files.isWritable(file);
  }

  private Result replace(Path file, String text, AgentHbaLines access) throws IOException {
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
