// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.simulator.cli.SimTool;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The exit status and the output of {@code rhizome sim run}. */
record SimOutput(int status, String out, String err) {
  static SimOutput of(String... arguments) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    String[] words = Stream.concat(Stream.of("run"), Stream.of(arguments)).toArray(String[]::new);
    int status = new SimTool().run(new PrintWriter(out), new PrintWriter(err), words);
    return new SimOutput(status, out.toString(), err.toString());
  }

  List<JsonNode> json() throws JsonProcessingException {
    List<JsonNode> lines = new ArrayList<>();
    for (String line : out.lines().toList()) {
      lines.add(new ObjectMapper().readTree(line));
    }
    return lines;
  }
}
