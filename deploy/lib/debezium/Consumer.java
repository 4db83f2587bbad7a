import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.format.Json;

/** Runs embedded Debezium with a properties file, and prints the key of each change. */
void main(String[] arguments) throws IOException {
  var properties = new Properties();
  properties.load(new StringReader(Files.readString(Path.of(arguments[0]))));
  DebeziumEngine.create(Json.class)
      .using(properties)
      .notifying(change -> IO.println("change " + change.key()))
      .build()
      .run();
  System.exit(1);
}
