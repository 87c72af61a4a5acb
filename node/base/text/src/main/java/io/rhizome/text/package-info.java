// SPDX-License-Identifier: Apache-2.0
/**
 * Text that people write: files in the encodings that editors use, YAML with the line of each
 * value, durations, suggestions for misspelt names, and the errors that quote such text.
 *
 * <p>Start reading at {@link io.rhizome.text.YamlDocument}. May use Jackson and SnakeYAML, and
 * nothing else of Rhizome; every module may use it.
 */
@NullMarked
package io.rhizome.text;

import org.jspecify.annotations.NullMarked;
