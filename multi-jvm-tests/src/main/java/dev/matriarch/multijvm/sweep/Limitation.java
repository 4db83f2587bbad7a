package dev.matriarch.multijvm.sweep;

/** A documented situation in which the cluster needs one particular host to have a primary. */
enum Limitation {
  REWIND_OF_ONLY_STANDBY("with two members and a witness, the only standby was being rewound"),
  NO_CLONE_YET("the adopted or restored data had not been cloned yet");

  private final String text;

  Limitation(String text) {
    this.text = text;
  }

  String text() {
    return text;
  }
}
