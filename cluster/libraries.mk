# Shortens the first build by a minute. `make` reads this file before the Makefiles of C libraries (.cargo/config.toml).
#
# jemalloc compiles each source three times, with debug information that the linker strips: NAME.sym.o to list its
# symbols, NAME.o for libjemalloc.a, and NAME.pic.o for libjemalloc_pic.a. Rust links only the last one, so the others
# need neither optimisation nor inlining.
src/%.o: CFLAGS += -g0 $(if $(filter %.pic.o,$@),,-O0 -Dalways_inline=unused)

# The linker also strips the debug information of librdkafka.
rd%.o: CFLAGS += -g0
