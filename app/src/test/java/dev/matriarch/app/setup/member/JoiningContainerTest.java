package dev.matriarch.app.setup.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.matriarch.app.setup.compose.ComposeFile;
import dev.matriarch.app.setup.folder.Member;
import dev.matriarch.app.setup.folder.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

class JoiningContainerTest {
  private static final ComposeFile FILE = new ComposeFile("main", "example/db:1");

  @TempDir private Path directory = Path.of("");

  private static Member member(String text) {
    return Member.parse(text, 0, false);
  }

  private String join(String member) {
    var folder = new JoiningFolder(directory, member(member));
    folder.addConfiguration("");
    var steps = folder.addCompose("pg1", directory.resolve("pg1/matriarch.yml")).orElseThrow();
    folder.write();
    return steps;
  }

  @Test
  void onOneHostTheServiceIsAddedOnceAndEditsAreKept() throws IOException {
    var file = directory.resolve("compose.yaml");
    Files.writeString(
        file,
        FILE.forOneHost(List.of(member("pg1")), "client", true).replace("\n", "\r\n") + "# edited");

    join("pg2");
    join("pg2");

    assertThat(file).content().containsOnlyOnce("\"pg2\":").endsWith("# edited");
    assertThat(new Yaml().<Object>load(Files.readString(file)))
        .isEqualTo(
            new Yaml()
                .load(FILE.forOneHost(List.of(member("pg1"), member("pg2")), "client", true)));
    assertThat(Files.getAttribute(directory.resolve("pg2/matriarch.yml"), "unix:mode"))
        .isEqualTo(0100640);
    assertThatThrownBy(() -> join("pg3=192.0.2.3")).hasMessageContaining("plain, unused name");

    Files.writeString(file, "services: {}");
    assertThat(join("pg3")).contains("Define the service pg3");
    assertThat(file).hasContent("services: {}");
  }

  @Test
  void aNewMemberRunsPgBouncerOnlyIfThisMemberDoes() {
    new PrivateFiles()
        .put(directory.resolve("pg1/compose.yaml"), FILE.forHostOf(member("pg1")))
        .write();
    join("pg2=192.0.2.2");
    assertThat(directory.resolve("pg2/pgbouncer.ini")).doesNotExist();

    new PrivateFiles()
        .put(directory.resolve("pg1/pgbouncer.ini"), "; edited")
        .put(directory.resolve("pg1/userlist.txt"), "; users")
        .write();
    join("pg3=192.0.2.3");
    assertThat(directory.resolve("pg3/pgbouncer.ini")).hasContent("; edited");
    assertThat(directory.resolve("pg3/userlist.txt")).hasContent("; users");
  }

  @Test
  void theFolderThatHaproxyHasMountedIsNotTakenByAMember() {
    new PrivateFiles()
        .put(directory.resolve("compose.yaml"), "")
        .put(directory.resolve("client/haproxy.cfg"), "")
        .write();

    assertThatThrownBy(() -> join("client")).hasMessageContaining("plain, unused name");
    assertThat(directory.resolve("client/haproxy.cfg")).exists();
  }

  @Test
  void anotherHostGetsThisMembersFile() {
    new PrivateFiles()
        .put(directory.resolve("pg1/compose.yaml"), FILE.forHostOf(member("pg1")) + "# edited")
        .write();

    assertThat(join("pg2=192.0.2.2")).contains("scp -rp", "docker compose up");
    assertThat(directory.resolve("pg2/compose.yaml"))
        .hasContent(FILE.forHostOf(member("pg2")) + "# edited");
    assertThat(directory.resolve("pg2/initdb.d")).isEmptyDirectory();
  }
}
