package dev.matriarch.multijvm.health;

/** One thing that {@code list}, {@code doctor} or Prometheus reports as wrong. */
record Complaint(boolean isCritical, String text) {
  @Override
  public String toString() {
    return (isCritical ? "critical: " : "warning: ") + text;
  }
}
