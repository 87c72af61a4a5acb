// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.protocol.MalformedException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Covers the two scanners that translate a tenant's ids: in requests and in answers. */
@Tag("slow")
class JsonEditorFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(512 << 10, 300, Set.of(MalformedException.class));

  @Test
  void editsOrRefusesAnyBody() throws Exception {
    List<byte[]> valid =
        Fuzzer.utf8(
            """
            {"ttl":1, "id":"a\\"b","output":[{"ttl":[{}],"id":7},{"x":NaN , "TTL":"é"}],"n":null}\
            """,
            """
            {"response":{"conversation":{"id":"c","ttl":{"a":[[[[1]]]]}},"output":[{"id":""}]}}

            data: {"item_id":"msg_1"}
            """);
    Fuzzer.run(getClass(), JsonEditorFuzzTest::fuzzerTestOneInput, 5_000, valid);
  }

  /** An edited body must still be valid, and need no second edit. */
  public static boolean fuzzerTestOneInput(byte[] input) throws MalformedException {
    List<byte[]> chunks = Fuzzer.chunks(input);
    for (boolean events : List.of(false, true)) {
      assertThat(CONTRACT.parse(input, () -> filter(events, chunks)))
          .contains(filter(events, List.of(input)));
    }
    Optional<byte[]> edited = CONTRACT.parse(input, () -> edit(input));
    if (edited.isPresent()) {
      assertThat(edit(edited.get())).isEqualTo(edited.get());
    }
    return edited.isPresent();
  }

  private static byte[] filter(boolean events, List<byte[]> chunks) {
    ResponseIdFilter filter =
        new ResponseIdFilter(events, ResponseIdFilter.ALL_IDS, id -> "x" + id);
    ByteArrayOutputStream passed = new ByteArrayOutputStream();
    chunks.forEach(chunk -> passed.writeBytes(filter.filter(chunk)));
    return passed.toByteArray();
  }

  private static byte[] edit(byte[] body) throws MalformedException {
    try (JsonEditor json = new JsonEditor(body, body.length)) {
      editMembers(json);
      return json.result();
    } catch (IOException e) {
      throw new MalformedException("not JSON", e);
    }
  }

  private static void editMembers(JsonEditor json) throws IOException, MalformedException {
    json.forEachMember(
        "ttl"::equals,
        name -> {
          if (name.equals("id")) {
            json.replace("\"other\"");
          } else if (name.equals("output") || name.equals("response")) {
            json.forEachElement(() -> editMembers(json));
          }
        },
        "");
  }
}
