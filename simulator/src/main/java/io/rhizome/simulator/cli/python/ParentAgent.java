// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.python;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.simulator.agent.Agent;
import io.rhizome.simulator.agent.AgentException;
import io.rhizome.simulator.cli.compare.Variant;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The Python program that started this simulator. It asks for one run after another, and may take
 * any time for a decision, such as to train. The simulator ends with its input.
 */
public final class ParentAgent implements Agent {
  private final BufferedReader in;
  private final PrintWriter out;
  private News lastNews = new News(List.of(), List.of(), List.of());

  /** The optional methods of this run's routers. */
  private List<String> methods = List.of();

  /** The latest message from Python. It has no type once the input has ended. */
  private JsonNode received = Messages.parse("");

  /** Unwinds a run that Python does not want to complete. */
  private static final class AbandonedException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** Talks to Python over the given streams. */
  public ParentAgent(InputStream in, PrintWriter out) {
    this.in = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
    this.out = out;
  }

  /** Runs a variant, whose router is this agent, with each seed that Python asks for. */
  public void serve(Variant variant) throws IOException {
    exchange(Messages.of("ready").put("protocol", Messages.PROTOCOL));
    while (Messages.hasType(received, "reset")) {
      methods = Messages.texts(received.path("methods"));
      try {
        Map<String, Object> results = variant.measure(received.path("seed").asLong());
        exchange(Messages.of("end", lastNews).putPOJO("results", results));
      } catch (AbandonedException e) {
        // The message that came in place of a choice says what follows.
      }
    }
  }

  /** Lets Python raise an error. */
  public void fail(String message) {
    send(Messages.of("error").put("message", message));
  }

  @Override
  public boolean hasMethod(String name) {
    return methods.contains(name);
  }

  @Override
  public Ask inquire(Question request, List<Candidate> nodes, News news) {
    return Messages.ask(expect("ask", Messages.question("inquire", request, nodes, news)));
  }

  @Override
  public Choice choose(
      Question request, List<Candidate> nodes, @Nullable List<String> answered, News news) {
    return Messages.choice(
        expect(
            "choice",
            Messages.question("decide", request, nodes, news).putPOJO("answered", answered)));
  }

  private JsonNode expect(String type, ObjectNode question) {
    exchange(question);
    if (!Messages.hasType(received, type)) {
      throw new AbandonedException();
    }
    return received;
  }

  @Override
  public void finish(News news) {
    lastNews = news;
  }

  private void exchange(ObjectNode message) {
    send(message);
    try {
      received = Messages.parse(Objects.requireNonNullElse(in.readLine(), ""));
    } catch (IOException e) {
      throw new AgentException("standard input cannot be read: " + e.getMessage(), e);
    }
  }

  private void send(ObjectNode message) {
    out.println(Messages.format(message));
    out.flush();
  }
}
