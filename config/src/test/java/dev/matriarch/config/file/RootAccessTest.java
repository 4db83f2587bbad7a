package dev.matriarch.config.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.config.source.ConfigurationSource;
import dev.matriarch.config.yaml.Findings;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

@EnabledIfSystemProperty(named = "user.name", matches = "root")
final class RootAccessTest {
  @TempDir private Path roots = Path.of("");
  private Path theirs = roots;
  private Path secret = roots;

  @BeforeEach
  void createFiles() throws IOException {
    withMode(roots, 0755);
    theirs = ofPostgres(Files.createDirectory(roots.resolve("theirs")));
    secret = withMode(Files.writeString(roots.resolve("secret"), "secret"), 0600);
  }

  private static Path withMode(Path path, int mode) throws IOException {
    return Files.setAttribute(path, "unix:mode", mode);
  }

  private static Path ofPostgres(Path path) throws IOException {
    return Files.setOwner(
        path,
        path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("postgres"));
  }

  @Test
  void aLinkThatPostgresCanChangeLeadsOnlyToWhatPostgresCanRead() throws IOException {
    var toFile = Files.createSymbolicLink(theirs.resolve("file"), secret);
    var toDirectory = Files.createSymbolicLink(theirs.resolve("directory"), roots);
    var indirect = Files.createSymbolicLink(roots.resolve("link"), Path.of("theirs/file"));

    for (var path : new Path[] {toFile, toDirectory.resolve("secret"), indirect}) {
      withMode(secret, 0600);
      assertThatThrownBy(() -> RootAccess.read(path)).isInstanceOf(AccessDeniedException.class);
      withMode(secret, 0644);
      assertThat(RootAccess.readString(path)).isEqualTo("secret");
    }
    assertThatThrownBy(() -> RootAccess.createDirectory(toDirectory.resolve("new"), "rwx------"))
        .hasMessageContaining("Use the real path");
    assertThat(roots.resolve("new")).doesNotExist();
  }

  @Test
  void anAgentThatRunsAsRootStillFollowsLinks() throws IOException {
    var link = Files.createSymbolicLink(theirs.resolve("volume"), roots);
    System.setProperty("matriarch.launcher", "matriarch");
    try {
      assertThat(RootAccess.isExposed(link)).isFalse();
      assertThat(RootAccess.readString(link.resolve("secret"))).isEqualTo("secret");
    } finally {
      System.clearProperty("matriarch.launcher");
    }
  }

  @Test
  void plainFilesAndRootsOwnLinksAreRead() throws IOException {
    assertThat(RootAccess.readString(Files.createSymbolicLink(roots.resolve("link"), secret)))
        .isEqualTo("secret");
    assertThat(RootAccess.readString(Files.move(secret, theirs.resolve("file"))))
        .isEqualTo("secret");
    assertThatThrownBy(() -> RootAccess.read(theirs.resolve("a/b")))
        .isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void aFileIsExposedByItsOwnerItsModeOrADirectoryAboveIt() throws IOException {
    assertThat(RootAccess.isExposed(secret)).isFalse();
    assertThat(RootAccess.isExposed(withMode(secret, 0666))).isTrue();
    assertThat(RootAccess.isExposed(withMode(secret, 0660))).isFalse();
    withMode(roots, 0777);
    assertThat(RootAccess.isExposed(secret)).isTrue();
    withMode(roots, 01777);
    assertThat(RootAccess.isExposed(secret)).isFalse();
    assertThat(RootAccess.isExposed(ofPostgres(secret))).isTrue();
    assertThat(RootAccess.isExposed(Files.createDirectories(theirs.resolve("a/b")))).isTrue();
  }

  @Test
  void aConfigurationOfPostgresCannotNameRootsPasswordFile() throws IOException {
    var file =
        Files.writeString(
            roots.resolve("a.yml"), "ctl: {authentication: {password_file: %s}}".formatted(secret));
    var source = new ConfigurationSource(Optional.of(file), Map.of());
    var findings = new Findings();
    assertThat(source.read(findings)).isPresent();

    ofPostgres(file);
    assertThat(source.read(findings)).isEmpty();
    assertThat(findings.problems().toString()).contains("make root the owner");

    ofPostgres(secret);
    assertThat(source.read(new Findings())).isPresent();
  }
}
