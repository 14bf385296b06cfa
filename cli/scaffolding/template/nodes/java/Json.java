import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** The JSON that Quorate.java needs, so that the project builds without a download. */
public final class Json {
  private final String text;
  private int position;

  private Json(String text) {
    this.text = text;
  }

  /** Builds a map from keys and values in turn. Unlike Map.of, it takes null. */
  public static Map<String, Object> object(Object... keysAndValues) {
    var fields = new LinkedHashMap<String, Object>();
    for (int i = 0; i < keysAndValues.length; i += 2) {
      fields.put((String) keysAndValues[i], keysAndValues[i + 1]);
    }
    return fields;
  }

  /** Writes null, a Boolean, a Number, a String, or a Map or Iterable of those. */
  public static String write(Object value) {
    if (value == null || value instanceof Boolean || value instanceof Number) {
      return String.valueOf(value);
    }
    if (value instanceof String string) {
      return quote(string);
    }
    if (value instanceof Map<?, ?> fields) {
      var joined = new StringJoiner(",", "{", "}");
      fields.forEach((key, field) -> joined.add(quote(key.toString()) + ":" + write(field)));
      return joined.toString();
    }
    if (value instanceof Iterable<?> items) {
      var joined = new StringJoiner(",", "[", "]");
      items.forEach(item -> joined.add(write(item)));
      return joined.toString();
    }
    throw new IllegalArgumentException("JSON cannot hold a " + value.getClass().getName());
  }

  /** Reads null, a Boolean, a Long, a Double, a String, a List or a Map. */
  public static Object parse(String text) {
    return new Json(text).readValue();
  }

  private static String quote(String string) {
    var quoted = new StringBuilder("\"");
    for (char character : string.toCharArray()) {
      if (character == '"' || character == '\\') {
        quoted.append('\\').append(character);
      } else if (character < ' ') {
        quoted.append(String.format("\\u%04x", (int) character));
      } else {
        quoted.append(character);
      }
    }
    return quoted.append('"').toString();
  }

  private Object readValue() {
    if (take('"')) {
      return readString();
    }
    if (take('[')) {
      return readArray();
    }
    if (take('{')) {
      return readObject();
    }
    int start = position;
    while (position < text.length() && ",]}".indexOf(text.charAt(position)) < 0) {
      position++;
    }
    String word = text.substring(start, position).strip();
    if (word.equals("null")) {
      return null;
    }
    if (word.equals("true") || word.equals("false")) {
      return Boolean.valueOf(word);
    }
    try {
      return Long.valueOf(word);
    } catch (NumberFormatException notWhole) {
      return Double.valueOf(word);
    }
  }

  private List<Object> readArray() {
    var items = new ArrayList<Object>();
    while (!take(']')) {
      if (!items.isEmpty()) {
        expect(',');
      }
      items.add(readValue());
    }
    return items;
  }

  private Map<String, Object> readObject() {
    var fields = new LinkedHashMap<String, Object>();
    while (!take('}')) {
      if (!fields.isEmpty()) {
        expect(',');
      }
      expect('"');
      String key = readString();
      expect(':');
      fields.put(key, readValue());
    }
    return fields;
  }

  private String readString() {
    var string = new StringBuilder();
    for (char character = next(); character != '"'; character = next()) {
      string.append(character == '\\' ? readEscape() : character);
    }
    return string.toString();
  }

  private char readEscape() {
    char letter = next();
    return switch (letter) {
      case 'b' -> '\b';
      case 't' -> '\t';
      case 'n' -> '\n';
      case 'f' -> '\f';
      case 'r' -> '\r';
      case 'u' -> {
        position += 4;
        yield (char) Integer.parseInt(text, position - 4, position, 16);
      }
      default -> letter;
    };
  }

  private char next() {
    return text.charAt(position++);
  }

  private boolean take(char token) {
    while (Character.isWhitespace(text.charAt(position))) {
      position++;
    }
    if (text.charAt(position) != token) {
      return false;
    }
    position++;
    return true;
  }

  private void expect(char token) {
    if (!take(token)) {
      throw new IllegalArgumentException("expected " + token + " at " + position + " in " + text);
    }
  }
}
