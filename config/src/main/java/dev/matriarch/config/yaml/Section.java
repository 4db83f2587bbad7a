package dev.matriarch.config.yaml;

import dev.matriarch.config.yaml.YamlValue.Mapping;
import dev.matriarch.config.yaml.YamlValue.Nothing;
import dev.matriarch.config.yaml.YamlValue.Scalar;
import dev.matriarch.config.yaml.YamlValue.Sequence;
import dev.matriarch.protocol.model.Endpoint;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * One section of the file, read key by key. An invalid value is recorded as a finding and treated
 * as absent, so that all errors are reported at once.
 *
 * <p>Reading a key marks it as known; {@link #finish} reports the others.
 */
public final class Section {

  /** An unexpanded placeholder in shell, Python or template syntax. */
  private static final Pattern VARIABLE =
      Pattern.compile("\\$\\{.{0,200}}|%\\(\\w+\\)s|\\{\\{.{0,200}}}");

  /** A placeholder such as {@code $NAME}. A valid password may look the same. */
  private static final Pattern BARE_VARIABLE = Pattern.compile("(^|/)\\$[A-Z][A-Z0-9_]+($|[/:])");

  private final String path;
  private final Mapping mapping;
  private final Findings findings;
  private final Set<String> known = new HashSet<>();

  public Section(String path, Mapping mapping, Findings findings) {
    this.path = path;
    this.mapping = mapping;
    this.findings = findings;
  }

  public String pathOf(String key) {
    return path.isEmpty() ? key : path + "." + key;
  }

  int line() {
    return mapping.line();
  }

  /** Marks the key as known, and returns whether it is present, with or without a value. */
  public boolean mentions(String key) {
    known.add(key);
    return mapping.entries().containsKey(key);
  }

  /** As {@link Findings#asked}. */
  public void known(String key, String kind) {
    known.add(key);
    findings.asked(pathOf(key), kind);
  }

  public Optional<YamlValue> value(String key) {
    known(key, "");
    return Optional.ofNullable(mapping.entries().get(key)).filter(v -> !(v instanceof Nothing));
  }

  public Optional<Section> section(String key) {
    known(key, "section");
    var value = value(key);
    if (value.isPresent() && !(value.get() instanceof Mapping)) {
      problem(key, "Specify a section, with its keys and values indented below it.");
    }
    return value
        .filter(Mapping.class::isInstance)
        .map(found -> new Section(pathOf(key), (Mapping) found, findings));
  }

  public Section sectionOrEmpty(String key) {
    return section(key)
        .orElseGet(() -> new Section(pathOf(key), new Mapping(Map.of(), line()), findings));
  }

  public Optional<String> text(String key) {
    doubtVariables(key);
    return read(key, "text", "Specify a string.", scalar -> Optional.of(scalar.text()));
  }

  /**
   * Reads a name or password, and reports an ambiguous one. Patroni reads an unquoted 010 or yes as
   * 8 or True, and has created its roles with those values.
   */
  public Optional<String> word(String key) {
    if (value(key).orElse(null) instanceof Scalar(var json, var text, _)
        && !(json instanceof String)
        // 12e4 is a number for SnakeYAML, but a string for Patroni.
        && !(json instanceof Double && !text.contains("."))
        && !Quantity.python(json).equals(text)) {
      doubt(
          key,
          "Without quotes, YAML reads this value as a number or a boolean, and Patroni converts"
              + " it: 010 becomes 8, and yes becomes True. Put the intended value in quotes.");
    }
    return text(key);
  }

  /** Reads a required string. */
  public Optional<String> required(String key, String allowed) {
    known(key, "text");
    if (value(key).isEmpty()) {
      missing(key, allowed);
      return Optional.empty();
    }
    doubtVariables(key);
    return read(
        key, "text", allowed, scalar -> Optional.of(scalar.text()).filter(t -> !t.isBlank()));
  }

  public Optional<Boolean> flag(String key) {
    return read(
        key,
        "true or false",
        "Specify true or false (on, off, yes and no are also accepted).",
        s -> Quantity.truth(s.json()));
  }

  public int integer(String key, int otherwise, int min, int max) {
    return read(
            key,
            "whole number",
            "Specify an integer from %d to %d.".formatted(min, max),
            s -> Quantity.integer(s.json()).filter(number -> number >= min && number <= max))
        .map(Long::intValue)
        .orElse(otherwise);
  }

  public long bytes(String key, long otherwise, long min) {
    return read(
            key,
            "size",
            "Specify a size of at least %d bytes, such as '25000000' or '25MB'.".formatted(min),
            s -> Quantity.bytes(s.json()).filter(size -> size >= min))
        .orElse(otherwise);
  }

  public Duration duration(String key, Duration otherwise, Duration min) {
    return read(
            key,
            "time",
            "Specify a duration of at least %s, such as '90', '90s' or '2min'."
                .formatted(Quantity.shown(min)),
            s -> Quantity.duration(s.json()).filter(time -> time.compareTo(min) >= 0))
        .orElse(otherwise);
  }

  /**
   * Reads a path as an absolute one, expanding {@code ~/} to the agent's home. An empty string
   * counts as unset.
   */
  public Optional<Path> path(String key) {
    if (value(key).orElse(null) instanceof Scalar(_, var text, _) && text.isBlank()) {
      return Optional.empty();
    }
    doubtVariables(key);
    return read(key, "path", "Specify the path of a file or directory.", s -> absolute(s.text()));
  }

  public Optional<Endpoint> reachable(String key, int defaultPort) {
    return read(
        key,
        "address",
        "Specify a single host and port that the other members can connect to, such as '10.0.0.1:%d'."
            .formatted(defaultPort),
        s -> address(key, s.text(), defaultPort).flatMap(ListenAddress::reachable));
  }

  /** One or more hosts with one port. */
  public Optional<ListenAddress> addresses(String key, int defaultPort, String allowed) {
    return required(key, allowed)
        .flatMap(_ -> read(key, "addresses", allowed, s -> address(key, s.text(), defaultPort)));
  }

  /**
   * Reads a listen address. {@code *} or a missing host becomes {@code 0.0.0.0}, which in Java
   * includes IPv6.
   */
  public Optional<Endpoint> listen(String key, int defaultPort) {
    return read(
            key,
            "address",
            "Specify host:port, such as '10.0.0.1:%1$d' or '*:%1$d'.".formatted(defaultPort),
            s ->
                address(key, s.text().replaceFirst("^\\s*:(?=\\d+\\s*$)", "*:"), defaultPort)
                    .flatMap(ListenAddress::endpoint))
        .map(at -> at.host().equals("*") ? new Endpoint("0.0.0.0", at.port()) : at);
  }

  private Optional<ListenAddress> address(String key, String text, int defaultPort) {
    if (ListenAddress.isAmbiguous(text)) {
      doubt(
          key,
          "Put the IPv6 address in brackets to separate it from the port, such as"
              + " '[2001:db8::1]:%d'.".formatted(defaultPort));
    }
    return ListenAddress.parse(text, defaultPort);
  }

  /** Reads a list of strings. */
  public List<String> lines(String key) {
    return readAny(
            key,
            "list of lines",
            "Specify a list, with each line beginning with '- '.",
            Section::texts)
        .orElse(List.of());
  }

  /** Reads a string or a list of strings. */
  public List<String> oneOrMore(String key) {
    return readAny(
            key,
            "text or list",
            "Specify one value, or a list with each line beginning with '- '.",
            it -> it instanceof Scalar one ? Optional.of(List.of(one.text())) : texts(it))
        .orElse(List.of());
  }

  /** Parameters of PostgreSQL: names in lower case, booleans as on and off. */
  public SortedMap<String, String> parameters(String key) {
    var result = new TreeMap<String, String>();
    var section = sectionOrEmpty(key);
    for (var name : section.mapping.entries().keySet()) {
      section
          .read(name, "text", "Specify a single value, a string or a number.", Section::parameter)
          .ifPresent(value -> result.put(name.toLowerCase(Locale.ROOT), value));
    }
    return result;
  }

  /** Reads a mapping of strings. */
  public Map<String, String> texts(String key) {
    var result = new LinkedHashMap<String, String>();
    var section = sectionOrEmpty(key);
    for (var name : section.mapping.entries().keySet()) {
      section.text(name).ifPresent(value -> result.put(name, value));
    }
    return result;
  }

  /**
   * Options of a program, given as {@code key: value} in a list or a section, or as flags in a
   * list. A flag has an empty value; {@code false} switches it off. A list may repeat an option,
   * which then has all its values in order.
   */
  public Map<String, List<String>> options(String key) {
    var allowed =
        "Specify a list of options, such as '- encoding: UTF8', or flags, such as '-"
            + " data-checksums'.";
    return readAny(key, "list of options", allowed, Section::optionsOf).orElse(Map.of());
  }

  /** The keys of this section in the order of the file. */
  public List<String> keys() {
    return List.copyOf(mapping.entries().keySet());
  }

  public Map<String, Object> object() {
    return mapping.object();
  }

  public void missing(String key, String allowed) {
    var line = Optional.ofNullable(mapping.entries().get(key)).map(YamlValue::line).orElse(line());
    findings.problem(pathOf(key), Problem.MISSING, allowed, line);
  }

  public void problem(String key, String allowed) {
    doubtVariables(key);
    var value = Optional.ofNullable(mapping.entries().get(key));
    findings.problem(
        pathOf(key),
        value.map(YamlValue::shown).orElse(Problem.MISSING),
        allowed,
        value.map(YamlValue::line).orElse(line()));
  }

  /** See {@link Findings#suspicious}. */
  private void doubt(String key, String allowed) {
    value(key).ifPresent(it -> findings.suspicious(pathOf(key), it.shown(), allowed, it.line()));
  }

  private void doubtVariables(String key) {
    if (value(key).orElse(null) instanceof Scalar(_, var text, _)
        && (VARIABLE.matcher(text).find()
            || (BARE_VARIABLE.matcher(text).find() && !Findings.isSecret(pathOf(key))))) {
      doubt(key, "Variables in values are not expanded. Specify the literal value.");
    }
  }

  /** The value at a path below this section, {@code authentication.username}. */
  public Optional<YamlValue> at(String below) {
    YamlValue value = mapping;
    for (var key : below.split("\\.", -1)) {
      if (!(value instanceof Mapping(var entries, _)) || !entries.containsKey(key)) {
        return Optional.empty();
      }
      value = entries.get(key);
    }
    return Optional.of(value).filter(it -> !(it instanceof Nothing));
  }

  /** As {@link #at}, for a single value as it was written. */
  public Optional<String> textAt(String below) {
    return at(below)
        .flatMap(it -> it instanceof Scalar scalar ? Optional.of(scalar.text()) : Optional.empty());
  }

  /** Reports the keys that were never read. */
  public void finish(Map<String, String> withoutEffect) {
    for (var key : keys()) {
      if (known.contains(key)) {
        continue;
      }
      if (withoutEffect.containsKey(key)) {
        findings.unused(pathOf(key), withoutEffect.get(key));
      } else {
        unknown(key, withoutEffect.keySet());
      }
    }
  }

  private void unknown(String key, Set<String> alsoKnown) {
    var all = new HashSet<>(known);
    all.addAll(alsoKnown);
    var place = MisplacedKey.of(pathOf(key));
    var meant = NearestKey.of(key, all);
    if (place.isPresent()) {
      findings.unused(pathOf(key), IgnoredKeys.misplaced(place.get()));
    } else if (meant.isEmpty()
        && path.equals("postgresql")
        && mapping.entries().get(key) instanceof Scalar) {
      findings.unused(pathOf(key), IgnoredKeys.IS_PARAMETER);
    } else {
      findings.warn(
          "%s is not a known key and has no effect. %s"
              .formatted(
                  pathOf(key), meant.map("Did you mean '%s'?"::formatted).orElse("Remove it.")));
    }
  }

  private <T> Optional<T> read(
      String key, String kind, String allowed, Function<Scalar, Optional<T>> reader) {
    return readAny(
        key,
        kind,
        allowed,
        value -> value instanceof Scalar scalar ? reader.apply(scalar) : Optional.empty());
  }

  private <T> Optional<T> readAny(
      String key, String kind, String allowed, Function<YamlValue, Optional<T>> reader) {
    known(key, kind);
    var value = value(key);
    var result = value.flatMap(reader);
    if (value.isPresent() && result.isEmpty()) {
      problem(key, allowed);
    }
    return result;
  }

  private static Optional<String> parameter(Scalar scalar) {
    // The text is kept as written, 0600 stays octal, unless it is a form that only YAML knows.
    var asWritten = !(scalar.json() instanceof Boolean) && !scalar.text().matches("[\\d.]*+[_:].*");
    return asWritten || scalar.json() instanceof String
        ? Optional.of(scalar.text())
        : Quantity.parameter(scalar.json());
  }

  private static Optional<Path> absolute(String text) {
    if (text.isBlank()) {
      return Optional.empty();
    }
    try {
      var path =
          text.startsWith("~/")
              ? Path.of(System.getProperty("user.home")).resolve(text.substring(2))
              : Path.of(text);
      return Optional.of(path.toAbsolutePath().normalize());
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }

  private static Optional<List<String>> texts(YamlValue value) {
    if (!(value instanceof Sequence(var values, _))) {
      return Optional.empty();
    }
    var result = new ArrayList<String>();
    for (var item : values) {
      switch (item) {
        case Scalar(_, var text, _) -> result.add(text);
        case Nothing _ -> {}
        case Mapping _, Sequence _ -> {
          return Optional.empty();
        }
      }
    }
    return Optional.of(List.copyOf(result));
  }

  private static Optional<Map<String, List<String>>> optionsOf(YamlValue value) {
    var result = new LinkedHashMap<String, List<String>>();
    BiConsumer<String, String> add =
        (name, text) -> result.computeIfAbsent(name, _ -> new ArrayList<>()).add(text);
    var items = value instanceof Sequence(var values, _) ? values : List.of(value);
    for (var item : items) {
      switch (item) {
        case Scalar(_, var text, _) when value instanceof Sequence -> add.accept(text, "");
        case Mapping(var entries, _) -> {
          for (var entry : entries.entrySet()) {
            switch (entry.getValue()) {
              case Nothing _ -> add.accept(entry.getKey(), "");
              case Scalar(Boolean on, _, _) when on -> add.accept(entry.getKey(), "");
              case Scalar(Boolean _, _, _) -> result.remove(entry.getKey());
              case Scalar(_, var text, _) -> add.accept(entry.getKey(), text);
              case Mapping _, Sequence _ -> {
                return Optional.empty();
              }
            }
          }
        }
        case Nothing _ -> {}
        case Scalar _, Sequence _ -> {
          return Optional.empty();
        }
      }
    }
    return Optional.of(result);
  }
}
