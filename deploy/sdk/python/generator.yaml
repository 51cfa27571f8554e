# The default hooks only reformat the generated code.
post_hooks: []
