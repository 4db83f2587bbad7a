package dev.matriarch.http.page;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpCharsets;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.util.ByteString;

/** A static file of the web UI. The files are rarely requested, so they are not cached. */
record PageFile(ContentType type, ByteString bytes) {
  static final String INDEX = "index.html";

  private static final Map<String, ContentType> TYPES =
      Map.of(
          "html", MediaTypes.TEXT_HTML.toContentType(HttpCharsets.UTF_8),
          "css", MediaTypes.TEXT_CSS.toContentType(HttpCharsets.UTF_8),
          "js", MediaTypes.APPLICATION_JAVASCRIPT.toContentType(HttpCharsets.UTF_8),
          "svg", MediaTypes.IMAGE_SVG_XML.toContentType());

  /** The file with that name; empty if there is none. */
  static Optional<PageFile> named(String name) {
    var type =
        Optional.of(name)
            .filter(it -> it.matches("[a-z]+\\.[a-z]+"))
            .flatMap(it -> Optional.ofNullable(TYPES.get(it.substring(it.indexOf('.') + 1))));
    return type.flatMap(it -> bytes(name).map(bytes -> new PageFile(it, bytes)));
  }

  private static Optional<ByteString> bytes(String name) {
    try (var in = PageFile.class.getResourceAsStream(name)) {
      return in == null
          ? Optional.empty()
          : Optional.of(ByteString.fromArrayUnsafe(in.readAllBytes()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
