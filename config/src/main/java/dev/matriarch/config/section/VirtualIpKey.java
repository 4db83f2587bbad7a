package dev.matriarch.config.section;

import dev.matriarch.config.yaml.Section;
import java.util.List;

/** Reads {@code virtual_ip}. */
public final class VirtualIpKey {
  private VirtualIpKey() {}

  /** The addresses as they are written, because each names its keeper. */
  public static List<String> read(Section root) {
    return root.oneOrMore("virtual_ip");
  }
}
