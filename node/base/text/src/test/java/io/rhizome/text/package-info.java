// SPDX-License-Identifier: Apache-2.0
/** Tests of what people write: encodings, YAML, durations. */
@NullMarked
package io.rhizome.text;

import org.jspecify.annotations.NullMarked;
