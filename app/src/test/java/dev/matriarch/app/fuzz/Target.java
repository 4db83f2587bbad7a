package dev.matriarch.app.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A reader of untrusted input with its properties, for the seeded tests and for Jazzer. */
interface Target {
  Map<String, Target> ALL =
      new TreeMap<>(
          Map.of(
              "yaml", new YamlTarget(),
              "patch", new PatchTarget(),
              "rest", new RestTarget(),
              "voter", new VoterTarget(),
              "etcd", new EtcdTarget()));

  CBORMapper CBOR = new CBORMapper();

  /** Valid inputs from which others are derived; paths are relative to {@code deploy}. */
  List<String> samples() throws IOException;

  /** Throws if the reader does, or if its result breaks a property. */
  void check(String input) throws Exception;

  /** A valid input with the given number of entries. */
  String sized(int entries) throws IOException;

  /** The pattern with each number from 0 on, joined by commas. */
  static String repeated(String pattern, int entries) {
    return IntStream.range(0, entries)
        .mapToObj(pattern::formatted)
        .collect(Collectors.joining(","));
  }

  /** What is accepted must fit into a message to the other agents. */
  static void assertTravels(Map<String, Object> json) throws IOException {
    assertThat(CBOR.writeValueAsBytes(json).length).isLessThan(128 * 1024);
  }
}
