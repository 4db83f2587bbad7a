package dev.matriarch.postgres.conf;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LastResultTest {
  @Test
  void itComputesAgainExactlyWhenTheArgumentHasAnotherValue() {
    var computed = new ArrayList<List<String>>();
    var first =
        new LastResult<List<String>, String>(it -> {
          computed.add(it);
          return it.getFirst();
        });

    assertThat(Stream.of("a", "a", "b", "a").map(List::of).map(first::of))
        .containsExactly("a", "a", "b", "a");
    assertThat(computed).containsExactly(List.of("a"), List.of("b"), List.of("a"));
  }
}
