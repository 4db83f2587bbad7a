package dev.matriarch.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.yaml.YamlText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class YamlTextTest {
  private static final YamlText FILE =
      new YamlText(
          """
          name: node1  # 🐘
          restapi:   # for clients
            listen: "*:8008"
            allowlist:
              - a

          # Used once.
          bootstrap:
            script: |
              true
          tags:
          """);

  @Test
  void anEditChangesOnlyItsKey() {
    var edited =
        FILE.with("name", "0123")
            .with("restapi.authentication.username", "admin")
            .without("restapi.listen")
            .with("bootstrap.method", "image")
            .commenting("bootstrap.method", "why")
            .with("tags.nosync", true)
            .with("site", "east")
            .without("ctl.cacert");

    assertThat(edited.text())
        .isEqualTo(
            """
            name: '0123'  # 🐘
            restapi:   # for clients
              allowlist:
                - a
              authentication:
                username: admin

            # Used once.
            bootstrap:
              script: |
                true
              method: image  # why
            tags:
              nosync: true

            site: east
            """);
  }

  @Test
  void aPatchMergesSectionsAndReplacesEverythingElse() {
    var bootstrap = new HashMap<String, @Nullable Object>();
    bootstrap.put("script", null);
    var patched =
        FILE.merging(
            Map.of(
                "bootstrap",
                bootstrap,
                "restapi",
                Map.of("allowlist", List.of("b")),
                "tags",
                Map.of("a.b", Map.of())));

    assertThat(patched.at("bootstrap").toJson()).contains(Map.of());
    assertThat(patched.at("restapi").object())
        .isEqualTo(Map.of("listen", "*:8008", "allowlist", List.of("b")));
    assertThat(patched.at("tags").object()).isEqualTo(Map.of("a.b", Map.of()));
    assertThat(patched.text()).contains("# for clients", "# Used once.");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "on",
        "1e3",
        "12:30",
        " a: '#b ",
        "a\n b\n",
        "a\rb",
        "a\u2028b",
        "\u0001",
        "*",
        "a\u3000"
      })
  void anyStringIsReadBackAsItWasSet(String text) {
    var set = FILE.with("restapi.a.b", text).with("restapi.a.c", 1);
    var rewritten =
        set.rewriting(it -> it.path().equals("name") ? YamlText.written(text) : it.written());

    assertThat(rewritten.at("restapi.a").object()).isEqualTo(Map.of("b", text, "c", 1));
    assertThat(rewritten.at("name").toJson()).contains(text);
  }

  @Test
  void valuesAreRewrittenInAnyStyleThatAnOperatorMayUse() {
    var own = "\uFEFF# was /old\r\na: &x /old  # 🐘\r\nb: {c: \"/old\", d: *x, e: /older, f: }\r\n";

    assertThat(
            new YamlText(own)
                .rewriting(it -> it.text().equals("/old") ? "/new" : it.written())
                .text())
        .isEqualTo(
            "\uFEFF# was /old\r\na: &x /new  # 🐘\r\nb: {c: /new, d: *x, e: /older, f: }\r\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a: [b", "a: *missing", "a: &self {b: *self}"})
  void anInvalidFileIsLeftForTheLoaderToReport(String text) {
    assertThat(new YamlText(text).rewriting(_ -> "x").text()).isEqualTo(text);
  }
}
