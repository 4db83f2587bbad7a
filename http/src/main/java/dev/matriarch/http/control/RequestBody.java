package dev.matriarch.http.control;

import dev.matriarch.protocol.operator.request.OperatorRequest;

/** The request that a JSON body contains, or what is wrong with the body. */
sealed interface RequestBody {
  record Read(OperatorRequest request) implements RequestBody {}

  record Wrong(String why) implements RequestBody {}
}
