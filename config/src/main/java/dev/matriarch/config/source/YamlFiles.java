package dev.matriarch.config.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.matriarch.config.file.PostgresUser;
import dev.matriarch.config.file.RootAccess;
import dev.matriarch.config.yaml.Findings;
import dev.matriarch.config.yaml.Limits;
import dev.matriarch.config.yaml.Origin;
import dev.matriarch.config.yaml.PasswordKeys;
import dev.matriarch.config.yaml.Section;
import dev.matriarch.config.yaml.YamlDocument;
import dev.matriarch.config.yaml.YamlValue;
import dev.matriarch.config.yaml.YamlValue.Mapping;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** A file, or the files {@code *.yml} and {@code *.yaml} of a directory in the order of names. */
final class YamlFiles {
  private YamlFiles() {}

  /** Empty if one of them cannot be read, and then the findings say why. */
  static Optional<Mapping> read(Path path, Findings findings) {
    if (!Files.isDirectory(path)) {
      return text(path, findings).flatMap(it -> parse(it, path, findings));
    }
    var files = in(path, findings);
    if (files.stream().mapToLong(it -> it.toFile().length()).sum() > Limits.YAML_BYTES) {
      tooLarge(path, findings);
      return Optional.empty();
    }
    var parts = files.stream().map(it -> part(it, findings)).flatMap(Optional::stream).toList();
    return files.isEmpty() || parts.size() < files.size()
        ? Optional.empty()
        : parts.stream().reduce(Layers::over);
  }

  /** One of several files, which may be empty. */
  private static Optional<Mapping> part(Path file, Findings findings) {
    var origin = Origin.file(String.valueOf(file.getFileName()));
    var text = text(file, findings);
    findings.reading(Optional.of(origin));
    var part =
        text.flatMap(it ->
            hasOnlyComments(it)
                ? Optional.of(new Mapping(Map.of(), 0))
                : parse(it, file, findings));
    findings.reading(Optional.empty());
    part.ifPresent(it -> findings.origins().put("", it, origin));
    return part;
  }

  /** Root would send the content of a password file to any address that the configuration names. */
  private static Optional<Mapping> parse(String text, Path file, Findings findings) {
    var document = YamlDocument.parse(text, findings);
    var foreign =
        document.stream()
            .flatMap(YamlFiles::passwordFiles)
            .filter(it ->
                Files.exists(it) && RootAccess.isExposed(file) && !PostgresUser.passes("-r", it))
            .findFirst();
    foreign.ifPresent(it ->
        findings.problem(
            "",
            "",
            "User postgres can change %s, but cannot read its password_file %s. Check the configuration, and make root the owner of it and of its directory."
                .formatted(file, it),
            0));
    return document.filter(_ -> foreign.isEmpty());
  }

  private static Stream<Path> passwordFiles(YamlValue value) {
    return value instanceof Mapping it
        ? Stream.concat(
            new Section("", it, new Findings()).path(PasswordKeys.FILE).stream(),
            it.entries().values().stream().flatMap(YamlFiles::passwordFiles))
        : Stream.empty();
  }

  private static List<Path> in(Path directory, Findings findings) {
    try (var all = Files.list(directory)) {
      var files =
          all.filter(it -> it.toString().matches("(?s).*\\.ya?ml") && Files.isRegularFile(it))
              .sorted(Comparator.comparing(it -> String.valueOf(it.getFileName())))
              .toList();
      if (files.isEmpty()) {
        findings.problem("", "", "Directory %s contains no *.yml file.".formatted(directory), 0);
      }
      return files;
    } catch (IOException e) {
      unreadable(directory, findings);
      return List.of();
    }
  }

  private static boolean hasOnlyComments(String text) {
    return text.lines().allMatch(it -> it.isBlank() || it.strip().startsWith("#"));
  }

  private static Optional<String> text(Path file, Findings findings) {
    try (var in = RootAccess.open(file)) {
      var bytes = in.readNBytes(Limits.YAML_BYTES + 1);
      if (bytes.length <= Limits.YAML_BYTES) {
        return Optional.of(UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
      }
      tooLarge(file, findings);
    } catch (NoSuchFileException e) {
      findings.problem("", "", "File %s does not exist. Check the path.".formatted(file), 0);
    } catch (CharacterCodingException e) {
      findings.problem(
          "", "", "File %s is not valid UTF-8. Save it in that encoding.".formatted(file), 0);
    } catch (IOException e) {
      unreadable(file, findings);
    }
    return Optional.empty();
  }

  private static void unreadable(Path path, Findings findings) {
    findings.problem(
        "",
        "",
        "Could not read %s. Check that this user has permission to read it.".formatted(path),
        0);
  }

  private static void tooLarge(Path path, Findings findings) {
    findings.problem(
        "",
        "",
        "%s is larger than the limit of %d kB.".formatted(path, Limits.YAML_BYTES / 1024),
        0);
  }
}
