# The binary of esbuild arrives as an optional package, so its install script is not needed.
allowBuilds: { esbuild: false }
