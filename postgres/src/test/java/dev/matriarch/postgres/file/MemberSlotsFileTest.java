package dev.matriarch.postgres.file;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.file.MemberSlotsFile.Reading;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberSlotsFileTest {
  @TempDir private Path control;

  @Test
  void theNamesOfTheLastNoteComeBack() throws IOException {
    var file = new MemberSlotsFile(control);
    for (var names : new String[][] {{}, {"a_1", "b"}, {"b"}, {}}) {
      file.note(Set.of(names));
      assertThat(file.read()).isEqualTo(new Reading.Noted(Set.of(names)));
    }
  }

  @Test
  void noNameIsTakenFromADamagedNoteWhichIsReplacedByTheNext() throws IOException {
    var file = new MemberSlotsFile(control);
    var names = Set.of("a", "end", "of");
    file.note(names);
    var path = control.resolve("member-slots");
    var text = Files.readString(path);
    for (var cut = 0; cut < text.length() - 1; cut++) {
      Files.writeString(path, text.substring(0, cut));
      assertThat(file.read()).as("cut at %d", cut).isInstanceOf(Reading.Unreadable.class);
    }
    Files.writeString(path, text.replace("a\n", "A \n"));
    assertThat(file.read()).isInstanceOf(Reading.Unreadable.class);
    file.note(names);
    assertThat(file.read()).isEqualTo(new Reading.Noted(names));
  }
}
