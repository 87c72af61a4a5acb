// SPDX-License-Identifier: Apache-2.0
/**
 * The third layer, the way of a request: {@code ports} receive it in the formats of {@code api},
 * {@code ingress} guards it, and {@code serving} runs it where {@code routing} says. It uses only
 * {@code core} and {@code base}.
 */
@NullMarked
package io.rhizome.node.request;

import org.jspecify.annotations.NullMarked;
