package quorate;

import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Carries version 1 of Quorate's JSON lines. This file fits any spec: keep it as it is. */
public final class Lines {
  /** A folder with two pipes, if Quorate has started this process, and else null. */
  public static final String CHANNEL = System.getenv("QUORATE_CHANNEL");

  private final BufferedReader input;
  private final OutputStream output;

  /** Opens Quorate's pipes, so that the code may print, or else the standard streams. */
  public Lines() throws IOException {
    InputStream bytes = CHANNEL == null ? System.in : new FileInputStream(CHANNEL + "/questions");
    input = new BufferedReader(new InputStreamReader(bytes, StandardCharsets.UTF_8));
    output = CHANNEL == null ? System.out : new FileOutputStream(CHANNEL + "/answers");
  }

  /** Returns the next line, or null at the end of the input. */
  public String receive() throws IOException {
    return input.readLine();
  }

  /** Writes an answer, from any thread. */
  public synchronized void send(String answer) {
    try {
      output.write((answer + "\n").getBytes(StandardCharsets.UTF_8));
      output.flush();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** Returns the text of an exception, with its stack and its causes. */
  public static String describe(Throwable error) {
    var text = new StringWriter();
    error.printStackTrace(new PrintWriter(text));
    return text.toString();
  }
}
