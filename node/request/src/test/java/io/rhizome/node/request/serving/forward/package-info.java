// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.request.serving.forward;

import org.jspecify.annotations.NullMarked;
