// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names a model repository, as in {@code hf://Xenova/all-MiniLM-L6-v2@main}.
 *
 * @param repository owner and name; old repositories also answer to the name alone
 * @param revision a branch, tag or commit
 */
public record HubReference(String repository, String revision) {
  private static final String NAME = "[A-Za-z0-9][A-Za-z0-9._-]{0,95}";
  private static final String REPOSITORY = "(?:" + NAME + "/)?" + NAME;
  private static final Pattern FORM =
      Pattern.compile("hf://(" + REPOSITORY + ")(?:@([A-Za-z0-9][A-Za-z0-9._/+#-]{0,95}))?/?");

  static boolean isRepository(String text) {
    return text.matches(REPOSITORY);
  }

  /** Parses a reference; throws {@link IllegalArgumentException} if it is malformed. */
  public static HubReference parse(String text) {
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "expected hf://OWNER/NAME or hf://OWNER/NAME@REVISION, got '" + text + "'");
    }
    return new HubReference(matcher.group(1), matcher.group(2) == null ? "main" : matcher.group(2));
  }

  /** The repository's name without its owner. */
  public String shortName() {
    return repository.substring(repository.indexOf('/') + 1);
  }
}
