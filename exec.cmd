@rem Stands in for the POSIX "exec" of the npm scripts when cmd.exe runs them.
@%*
