# Fails, with advice, if git has checked out this clone's symbolic links as plain files. That is its default on Windows.
#
# A reader may have replaced a link with a file of their own, so the advice first saves the plain files in a stash.
[ -f book/theme/lab ] || exit 0
cat >&2 <<'END'
The book and some of our stages need symbolic links, but git checked them out as plain files. To restore them:
  git config core.symlinks true
  git stash store --message backup $(git stash create)
  git diff --name-only --diff-filter=T | xargs git restore
END
exit 1
